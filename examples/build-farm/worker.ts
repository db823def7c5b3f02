// The shell script of a worker. It is the task's command, so agents need only `sh` and `curl`.
//
// The farm responds with a build (200), with no build yet (204), or tells the worker to exit (410).
// Anything else means that the farm is restarting: the worker retries, and Mesos kills it if the
// farm never returns.

export const WORKER = `
until [ "$status" = 410 ]; do
  status=$(curl --silent --max-time 60 --data '' --output build --write-out '%{http_code}' \\
    "$FARM/workers/$WORKER/build")
  case $status in
    200)
      rm -rf work && mkdir work
      (cd work && exec sh ../build) > output 2>&1 < /dev/null
      exit_status=$?
      until tail -c 1000000 output |
        curl --silent --fail --data-binary @- "$FARM/workers/$WORKER/end?exit_status=$exit_status"
      do sleep 1; done ;;
    204 | 410) ;;
    *) sleep 1 ;;
  esac
done
`.trim()
