# An example configuration for Prometheus: put the addresses of your masters and agents in.
# Where masters and agents require authentication (--authenticate_http_readonly), add basic_auth with a principal and its secret.

global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: mesos-master
    # For dashboards that were made for version 0.1.0 and show timings or shares of roles:
    # params: { names: [all] }
    static_configs:
      - targets: ['10.0.0.1:5050', '10.0.0.2:5050', '10.0.0.3:5050']
  - job_name: mesos-agent
    static_configs:
      - targets: ['10.0.0.11:5051', '10.0.0.12:5051']
