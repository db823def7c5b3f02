// The registry as the released master wrote it: all its operations, and the snapshot after them.

/** Entries of the replicated log, in base64. The last one is the snapshot. */
export const RELEASED_ENTRIES = [
  `
    had2ZXJzaW9uAad0aW1lX21zy0J6DEUGwAAAqW1hc3Rlcl9pZKNtLTGqb3BlcmF0aW9uc52DpHR5cGWncmVjb3ZlcqZtYXN0ZXKHomlko20tMa
    JpcM4BAAB/pHBvcnTNE7qjcGlktW1hc3RlckAxMjcuMC4wLjE6NTA1MKhob3N0bmFtZatvbmUuZXhhbXBsZad2ZXJzaW9upjEuMTIuMKxjYXBh
    YmlsaXRpZXOSgaR0eXBlrEFHRU5UX1VQREFURYGkdHlwZa5BR0VOVF9EUkFJTklOR6VjYXVzZYGjd2h5p2VsZWN0ZWSDpHR5cGWrYWRtaXRfYW
    dlbnSkaW5mb4WiaWSBpXZhbHVlolMwqGhvc3RuYW1lqnMwLmV4YW1wbGWkcG9ydM0Tu6lyZXNvdXJjZXOTg6RuYW1lpGNwdXOkdHlwZaZTQ0FM
    QVKmc2NhbGFygaV2YWx1ZQSEpG5hbWWjbWVtpHR5cGWmU0NBTEFSpnNjYWxhcoGldmFsdWXNEACscmVzZXJ2YXRpb25zkYKkdHlwZaZTVEFUSU
    Okcm9sZaJkYoOkbmFtZaVwb3J0c6R0eXBlplJBTkdFU6ZyYW5nZXOBpXJhbmdlkYKlYmVnaW7NeRijZW5kzX0AqmF0dHJpYnV0ZXORg6RuYW1l
    pHJhY2ukdHlwZaRURVhUpHRleHSBpXZhbHVlonIxpWNhdXNlgqJiebdzbGF2ZSgxKUAxMjcuMC4wLjE6NTA1MaN3aHmscmVnaXN0cmF0aW9ug6
    R0eXBlq2FkbWl0X2FnZW50pGluZm+FomlkgaV2YWx1ZaJTMahob3N0bmFtZapzMS5leGFtcGxlpHBvcnTNE7upcmVzb3VyY2Vzk4OkbmFtZaRj
    cHVzpHR5cGWmU0NBTEFSpnNjYWxhcoGldmFsdWUEhKRuYW1lo21lbaR0eXBlplNDQUxBUqZzY2FsYXKBpXZhbHVlzRAArHJlc2VydmF0aW9uc5
    GCpHR5cGWmU1RBVElDpHJvbGWiZGKDpG5hbWWlcG9ydHOkdHlwZaZSQU5HRVOmcmFuZ2VzgaVyYW5nZZGCpWJlZ2luzXkYo2VuZM19AKphdHRy
    aWJ1dGVzkYOkbmFtZaRyYWNrpHR5cGWkVEVYVKR0ZXh0gaV2YWx1ZaJyMaVjYXVzZYKiYnm3c2xhdmUoMSlAMTI3LjAuMC4xOjUwNTGjd2h5rH
    JlZ2lzdHJhdGlvboOkdHlwZathZG1pdF9hZ2VudKRpbmZvhaJpZIGldmFsdWWiUzKoaG9zdG5hbWWqczIuZXhhbXBsZaRwb3J0zRO7qXJlc291
    cmNlc5ODpG5hbWWkY3B1c6R0eXBlplNDQUxBUqZzY2FsYXKBpXZhbHVlBISkbmFtZaNtZW2kdHlwZaZTQ0FMQVKmc2NhbGFygaV2YWx1Zc0QAK
    xyZXNlcnZhdGlvbnORgqR0eXBlplNUQVRJQ6Ryb2xlomRig6RuYW1lpXBvcnRzpHR5cGWmUkFOR0VTpnJhbmdlc4GlcmFuZ2WRgqViZWdpbs15
    GKNlbmTNfQCqYXR0cmlidXRlc5GDpG5hbWWkcmFja6R0eXBlpFRFWFSkdGV4dIGldmFsdWWicjGlY2F1c2WComJ5t3NsYXZlKDEpQDEyNy4wLj
    AuMTo1MDUxo3doeaxyZWdpc3RyYXRpb26DpHR5cGWrYWRtaXRfYWdlbnSkaW5mb4WiaWSBpXZhbHVlolMzqGhvc3RuYW1lqnMzLmV4YW1wbGWk
    cG9ydM0Tu6lyZXNvdXJjZXOTg6RuYW1lpGNwdXOkdHlwZaZTQ0FMQVKmc2NhbGFygaV2YWx1ZQSEpG5hbWWjbWVtpHR5cGWmU0NBTEFSpnNjYW
    xhcoGldmFsdWXNEACscmVzZXJ2YXRpb25zkYKkdHlwZaZTVEFUSUOkcm9sZaJkYoOkbmFtZaVwb3J0c6R0eXBlplJBTkdFU6ZyYW5nZXOBpXJh
    bmdlkYKlYmVnaW7NeRijZW5kzX0AqmF0dHJpYnV0ZXORg6RuYW1lpHJhY2ukdHlwZaRURVhUpHRleHSBpXZhbHVlonIxpWNhdXNlgqJiebdzbG
    F2ZSgxKUAxMjcuMC4wLjE6NTA1MaN3aHmscmVnaXN0cmF0aW9ug6R0eXBlq2FkbWl0X2FnZW50pGluZm+FomlkgaV2YWx1ZaJTNKhob3N0bmFt
    ZapzNC5leGFtcGxlpHBvcnTNE7upcmVzb3VyY2Vzk4OkbmFtZaRjcHVzpHR5cGWmU0NBTEFSpnNjYWxhcoGldmFsdWUEhKRuYW1lo21lbaR0eX
    BlplNDQUxBUqZzY2FsYXKBpXZhbHVlzRAArHJlc2VydmF0aW9uc5GCpHR5cGWmU1RBVElDpHJvbGWiZGKDpG5hbWWlcG9ydHOkdHlwZaZSQU5H
    RVOmcmFuZ2VzgaVyYW5nZZGCpWJlZ2luzXkYo2VuZM19AKphdHRyaWJ1dGVzkYOkbmFtZaRyYWNrpHR5cGWkVEVYVKR0ZXh0gaV2YWx1ZaJyMa
    VjYXVzZYKiYnm3c2xhdmUoMSlAMTI3LjAuMC4xOjUwNTGjd2h5rHJlZ2lzdHJhdGlvboOkdHlwZathZG1pdF9hZ2VudKRpbmZvhaJpZIGldmFs
    dWWiUzWoaG9zdG5hbWWqczUuZXhhbXBsZaRwb3J0zRO7qXJlc291cmNlc5ODpG5hbWWkY3B1c6R0eXBlplNDQUxBUqZzY2FsYXKBpXZhbHVlBI
    SkbmFtZaNtZW2kdHlwZaZTQ0FMQVKmc2NhbGFygaV2YWx1Zc0QAKxyZXNlcnZhdGlvbnORgqR0eXBlplNUQVRJQ6Ryb2xlomRig6RuYW1lpXBv
    cnRzpHR5cGWmUkFOR0VTpnJhbmdlc4GlcmFuZ2WRgqViZWdpbs15GKNlbmTNfQCqYXR0cmlidXRlc5GDpG5hbWWkcmFja6R0eXBlpFRFWFSkdG
    V4dIGldmFsdWWicjGlY2F1c2WComJ5t3NsYXZlKDEpQDEyNy4wLjAuMTo1MDUxo3doeaxyZWdpc3RyYXRpb26DpHR5cGWsdXBkYXRlX2FnZW50
    pGluZm+FomlkgaV2YWx1ZaJTMahob3N0bmFtZa1tb3ZlZC5leGFtcGxlpHBvcnTNE7upcmVzb3VyY2Vzk4OkbmFtZaRjcHVzpHR5cGWmU0NBTE
    FSpnNjYWxhcoGldmFsdWUEhKRuYW1lo21lbaR0eXBlplNDQUxBUqZzY2FsYXKBpXZhbHVlzRAArHJlc2VydmF0aW9uc5GCpHR5cGWmU1RBVElD
    pHJvbGWiZGKDpG5hbWWlcG9ydHOkdHlwZaZSQU5HRVOmcmFuZ2VzgaVyYW5nZZGCpWJlZ2luzXkYo2VuZM19AKphdHRyaWJ1dGVzkYOkbmFtZa
    RyYWNrpHR5cGWkVEVYVKR0ZXh0gaV2YWx1ZaJyMaVjYXVzZYKiYnm3c2xhdmUoMSlAMTI3LjAuMC4xOjUwNTGjd2h5rHJlZ2lzdHJhdGlvboOk
    dHlwZbZtYXJrX2FnZW50X3VucmVhY2hhYmxlqGFnZW50X2lkgaV2YWx1ZaJTMqd0aW1lX21zy0J6DEUGwAAAg6R0eXBltm1hcmtfYWdlbnRfdW
    5yZWFjaGFibGWoYWdlbnRfaWSBpXZhbHVlolMzp3RpbWVfbXPLQnoMRQbAAACCpHR5cGW0bWFya19hZ2VudF9yZWFjaGFibGWkaW5mb4WiaWSB
    pXZhbHVlolMzqGhvc3RuYW1lqnMzLmV4YW1wbGWkcG9ydM0Tu6lyZXNvdXJjZXOTg6RuYW1lpGNwdXOkdHlwZaZTQ0FMQVKmc2NhbGFygaV2YW
    x1ZQSEpG5hbWWjbWVtpHR5cGWmU0NBTEFSpnNjYWxhcoGldmFsdWXNEACscmVzZXJ2YXRpb25zkYKkdHlwZaZTVEFUSUOkcm9sZaJkYoOkbmFt
    ZaVwb3J0c6R0eXBlplJBTkdFU6ZyYW5nZXOBpXJhbmdlkYKlYmVnaW7NeRijZW5kzX0AqmF0dHJpYnV0ZXORg6RuYW1lpHJhY2ukdHlwZaRURV
    hUpHRleHSBpXZhbHVlonIxg6R0eXBlr21hcmtfYWdlbnRfZ29uZahhZ2VudF9pZIGldmFsdWWiUzSndGltZV9tc8tCegxFBsAAAIKkdHlwZaxy
    ZW1vdmVfYWdlbnSoYWdlbnRfaWSBpXZhbHVlolM1qHNlcXVlbmNlAA==
  `,
  `
    had2ZXJzaW9uAad0aW1lX21zy0J6DEUGwBAAqW1hc3Rlcl9pZKNtLTGqb3BlcmF0aW9uc5eEpHR5cGWrZHJhaW5fYWdlbnSoYWdlbnRfaWSBpX
    ZhbHVlolMwpmNvbmZpZ4KwbWF4X2dyYWNlX3BlcmlvZIGrbmFub3NlY29uZHPOO5rKAKltYXJrX2dvbmXCp3RpbWVfbXPLQnoMRQbAAACCpHR5
    cGWybWFya19hZ2VudF9kcmFpbmVkqGFnZW50X2lkgaV2YWx1ZaJTMIKkdHlwZbBkZWFjdGl2YXRlX2FnZW50qGFnZW50X2lkgaV2YWx1ZaJTMY
    KkdHlwZbBkZWFjdGl2YXRlX2FnZW50qGFnZW50X2lkgaV2YWx1ZaJTM4KkdHlwZbByZWFjdGl2YXRlX2FnZW50qGFnZW50X2lkgaV2YWx1ZaJT
    M4KkdHlwZbt1cGRhdGVfbWFpbnRlbmFuY2Vfc2NoZWR1bGWoc2NoZWR1bGWBp3dpbmRvd3ORgqttYWNoaW5lX2lkc5KCqGhvc3RuYW1lqm0xLm
    V4YW1wbGWiaXCoMTAuMC4wLjGCqGhvc3RuYW1lqm0yLmV4YW1wbGWiaXCoMTAuMC4wLjKudW5hdmFpbGFiaWxpdHmCpXN0YXJ0gatuYW5vc2Vj
    b25kc8tDuPridpO0AKhkdXJhdGlvboGrbmFub3NlY29uZHPLQooxhcUAAACCpHR5cGWxc3RhcnRfbWFpbnRlbmFuY2WrbWFjaGluZV9pZHORgq
    hob3N0bmFtZaptMi5leGFtcGxlomlwqDEwLjAuMC4yqHNlcXVlbmNlDQ==
  `,
  `
    had2ZXJzaW9uAqd0aW1lX21zy0J6DEUGwCAAqW1hc3Rlcl9pZKNtLTGoc25hcHNob3SHpm1hc3RlcoeiaWSjbS0xomlwzgEAAH+kcG9ydM0Tuq
    NwaWS1bWFzdGVyQDEyNy4wLjAuMTo1MDUwqGhvc3RuYW1lq29uZS5leGFtcGxlp3ZlcnNpb26mMS4xMi4wrGNhcGFiaWxpdGllc5KBpHR5cGWs
    QUdFTlRfVVBEQVRFgaR0eXBlrkFHRU5UX0RSQUlOSU5HpmFnZW50c5HFAyuThaJpZIGldmFsdWWiUzCoaG9zdG5hbWWqczAuZXhhbXBsZaRwb3
    J0zRO7qXJlc291cmNlc5ODpG5hbWWkY3B1c6R0eXBlplNDQUxBUqZzY2FsYXKBpXZhbHVlBISkbmFtZaNtZW2kdHlwZaZTQ0FMQVKmc2NhbGFy
    gaV2YWx1Zc0QAKxyZXNlcnZhdGlvbnORgqR0eXBlplNUQVRJQ6Ryb2xlomRig6RuYW1lpXBvcnRzpHR5cGWmUkFOR0VTpnJhbmdlc4GlcmFuZ2
    WRgqViZWdpbs15GKNlbmTNfQCqYXR0cmlidXRlc5GDpG5hbWWkcmFja6R0eXBlpFRFWFSkdGV4dIGldmFsdWWicjGFomlkgaV2YWx1ZaJTMaho
    b3N0bmFtZa1tb3ZlZC5leGFtcGxlpHBvcnTNE7upcmVzb3VyY2Vzk4OkbmFtZaRjcHVzpHR5cGWmU0NBTEFSpnNjYWxhcoGldmFsdWUEhKRuYW
    1lo21lbaR0eXBlplNDQUxBUqZzY2FsYXKBpXZhbHVlzRAArHJlc2VydmF0aW9uc5GCpHR5cGWmU1RBVElDpHJvbGWiZGKDpG5hbWWlcG9ydHOk
    dHlwZaZSQU5HRVOmcmFuZ2VzgaVyYW5nZZGCpWJlZ2luzXkYo2VuZM19AKphdHRyaWJ1dGVzkYOkbmFtZaRyYWNrpHR5cGWkVEVYVKR0ZXh0ga
    V2YWx1ZaJyMYWiaWSBpXZhbHVlolMzqGhvc3RuYW1lqnMzLmV4YW1wbGWkcG9ydM0Tu6lyZXNvdXJjZXOTg6RuYW1lpGNwdXOkdHlwZaZTQ0FM
    QVKmc2NhbGFygaV2YWx1ZQSEpG5hbWWjbWVtpHR5cGWmU0NBTEFSpnNjYWxhcoGldmFsdWXNEACscmVzZXJ2YXRpb25zkYKkdHlwZaZTVEFUSU
    Okcm9sZaJkYoOkbmFtZaVwb3J0c6R0eXBlplJBTkdFU6ZyYW5nZXOBpXJhbmdlkYKlYmVnaW7NeRijZW5kzX0AqmF0dHJpYnV0ZXORg6RuYW1l
    pHJhY2ukdHlwZaRURVhUpHRleHSBpXZhbHVlonIxq3VucmVhY2hhYmxlkcQgkYKiaWSBpXZhbHVlolMyp3RpbWVfbXPLQnoMRQbAAACkZ29uZZ
    HEIJGComlkgaV2YWx1ZaJTNKd0aW1lX21zy0J6DEUGwAAAq2RlYWN0aXZhdGVkkoOiaWSBpXZhbHVlolMwqmRyYWluX2luZm+CpXN0YXRlp0RS
    QUlORUSmY29uZmlngrBtYXhfZ3JhY2VfcGVyaW9kgatuYW5vc2Vjb25kc847msoAqW1hcmtfZ29uZcKoc2luY2VfbXPLQnoMRQbAAACBomlkga
    V2YWx1ZaJTMahzY2hlZHVsZYGnd2luZG93c5GCq21hY2hpbmVfaWRzkoKoaG9zdG5hbWWqbTEuZXhhbXBsZaJpcKgxMC4wLjAuMYKoaG9zdG5h
    bWWqbTIuZXhhbXBsZaJpcKgxMC4wLjAuMq51bmF2YWlsYWJpbGl0eYKlc3RhcnSBq25hbm9zZWNvbmRzy0O4+uJ2k7QAqGR1cmF0aW9ugatuYW
    5vc2Vjb25kc8tCijGFxQAAAKRkb3dukYKoaG9zdG5hbWWqbTIuZXhhbXBsZaJpcKgxMC4wLjAuMqhzZXF1ZW5jZRQ=
  `,
].map(text => Buffer.from(text, 'base64'))

export const RELEASED_OPERATIONS = 20

/** What the released master made of them. */
export const RELEASED_SNAPSHOT = {
  master: {
    id: 'm-1',
    ip: 16777343,
    port: 5050,
    pid: 'master@127.0.0.1:5050',
    hostname: 'one.example',
    version: '1.12.0',
    capabilities: [
      {
        type: 'AGENT_UPDATE',
      },
      {
        type: 'AGENT_DRAINING',
      },
    ],
  },
  agents: [
    {
      id: {
        value: 'S0',
      },
      hostname: 's0.example',
      port: 5051,
      resources: [
        {
          name: 'cpus',
          type: 'SCALAR',
          scalar: {
            value: 4,
          },
        },
        {
          name: 'mem',
          type: 'SCALAR',
          scalar: {
            value: 4096,
          },
          reservations: [
            {
              type: 'STATIC',
              role: 'db',
            },
          ],
        },
        {
          name: 'ports',
          type: 'RANGES',
          ranges: {
            range: [
              {
                begin: 31000,
                end: 32000,
              },
            ],
          },
        },
      ],
      attributes: [
        {
          name: 'rack',
          type: 'TEXT',
          text: {
            value: 'r1',
          },
        },
      ],
    },
    {
      id: {
        value: 'S1',
      },
      hostname: 'moved.example',
      port: 5051,
      resources: [
        {
          name: 'cpus',
          type: 'SCALAR',
          scalar: {
            value: 4,
          },
        },
        {
          name: 'mem',
          type: 'SCALAR',
          scalar: {
            value: 4096,
          },
          reservations: [
            {
              type: 'STATIC',
              role: 'db',
            },
          ],
        },
        {
          name: 'ports',
          type: 'RANGES',
          ranges: {
            range: [
              {
                begin: 31000,
                end: 32000,
              },
            ],
          },
        },
      ],
      attributes: [
        {
          name: 'rack',
          type: 'TEXT',
          text: {
            value: 'r1',
          },
        },
      ],
    },
    {
      id: {
        value: 'S3',
      },
      hostname: 's3.example',
      port: 5051,
      resources: [
        {
          name: 'cpus',
          type: 'SCALAR',
          scalar: {
            value: 4,
          },
        },
        {
          name: 'mem',
          type: 'SCALAR',
          scalar: {
            value: 4096,
          },
          reservations: [
            {
              type: 'STATIC',
              role: 'db',
            },
          ],
        },
        {
          name: 'ports',
          type: 'RANGES',
          ranges: {
            range: [
              {
                begin: 31000,
                end: 32000,
              },
            ],
          },
        },
      ],
      attributes: [
        {
          name: 'rack',
          type: 'TEXT',
          text: {
            value: 'r1',
          },
        },
      ],
    },
  ],
  unreachable: [
    {
      id: {
        value: 'S2',
      },
      time_ms: 1790000000000,
    },
  ],
  gone: [
    {
      id: {
        value: 'S4',
      },
      time_ms: 1790000000000,
    },
  ],
  deactivated: [
    {
      id: {
        value: 'S0',
      },
      drain_info: {
        state: 'DRAINED',
        config: {
          max_grace_period: {
            nanoseconds: 1000000000,
          },
          mark_gone: false,
        },
      },
      since_ms: 1790000000000,
    },
    {
      id: {
        value: 'S1',
      },
    },
  ],
  schedule: {
    windows: [
      {
        machine_ids: [
          {
            hostname: 'm1.example',
            ip: '10.0.0.1',
          },
          {
            hostname: 'm2.example',
            ip: '10.0.0.2',
          },
        ],
        unavailability: {
          start: {
            nanoseconds: 1800000000000000000,
          },
          duration: {
            nanoseconds: 3600000000000,
          },
        },
      },
    ],
  },
  down: [
    {
      hostname: 'm2.example',
      ip: '10.0.0.2',
    },
  ],
}
