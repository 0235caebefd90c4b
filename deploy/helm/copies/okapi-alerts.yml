# Alert rules for Prometheus. They expect the job `okapi`:
#
#   scrape_configs:
#     - job_name: okapi
#       static_configs: [{ targets: ['zk1:2181', 'zk2:2181', 'zk3:2181'] }]
#
# Each description says what to do.
groups:
  - name: okapi
    rules:
      - alert: OkapiServerDown
        expr: up{job="okapi"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped'
          description: >-
            The process has ended, hangs, or cannot be reached. Read the end of its log, and start it
            again. An ensemble of three serves its clients without one server, but not without two.

      - alert: OkapiNotServing
        expr: sum by (instance) (okapi_role{job="okapi"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} accepts no clients'
          description: >-
            The server loads its data, or has no leader. Check that more than half of the voters run, and that they reach
            each other on the quorum port and the election port. /readyz?verbose has the reason.

      - alert: OkapiVoterMissing
        expr: synced_followers{job="okapi"} < quorum_size{job="okapi"} - 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'A voter does not follow the leader {{ $labels.instance }}'
          description: >-
            The ensemble tolerates one failure less. `okapi status` names the server. Start it, or read
            its log if it runs.

      - alert: OkapiDeclaredSizePending
        expr: okapi_declared_size_pending{job="okapi"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The ensemble of {{ $labels.instance }} does not reach its declared size'
          description: >-
            A change of the members is stuck, or the server cannot read the size. `okapi status --all`
            says what the ensemble waits for, and what to do.

      - alert: OkapiElections
        expr: increase(looking_count{job="okapi"}[15m]) > 2
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has looked for a leader several times'
          description: >-
            Clients wait during each election. The log has the reason: lost connections, a slow disk, or
            pauses of a server. Correct that, or increase syncLimit.

      - alert: OkapiDiskFull
        expr: okapi_disk_usable_bytes{job="okapi"} <= 0
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full: clients cannot add data'
          description: >-
            Free disk space or enlarge the disk; the server continues by itself. Do not delete logs by
            hand. Backups and files of other programs on the same disk are the usual reason.

      - alert: OkapiDiskFillsSoon
        expr: okapi_disk_seconds_left{job="okapi"} < 24 * 3600
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is full in {{ $value | humanizeDuration }}'
          description: >-
            Enlarge the disk, or find out what grows: `okapi doctor` compares logs and snapshots with
            autopurge.snapRetainCount.

      - alert: OkapiLogWaits
        expr: txn_log_held_time_ms{job="okapi"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write its log, and acknowledges no writes'
          description: >-
            The disk is stalled or full, or no file descriptor is free; the log says which. Repair the
            volume, free disk space, or increase the limit of open files; the server continues by itself.

      - alert: OkapiWritesStalled
        expr: okapi_commit_wait_seconds{job="okapi"} > 10
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has a leader, but its writes are not committed'
          description: >-
            The quorum needs a voter that acknowledges nothing. `okapi status` names it. Repair its disk
            or its network, or start a voter that is missing.

      - alert: OkapiMemoryLow
        expr: okapi_memory_usable_bytes{job="okapi"} <= 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Memory of {{ $labels.instance }} is low: clients cannot add data'
          description: >-
            Delete znodes that nobody needs, or give the server more memory: the limit of the container,
            or that of the heap (NODE_OPTIONS=--max-old-space-size).

      - alert: OkapiSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(okapi_fsync_seconds_bucket{job="okapi"}[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Writing the log of {{ $labels.instance }} takes {{ $value | humanizeDuration }}'
          description: >-
            Every write of a client waits for this. Give dataLogDir a disk of its own, and look for
            other programs that write to it.

      - alert: OkapiPauses
        # Prometheus 3 stores le="1" as le="1.0"; after an upgrade, there are both series.
        expr: >-
          increase(okapi_event_loop_stall_seconds_count{job="okapi"}[10m])
          - sum without (le)
          (increase(okapi_event_loop_stall_seconds_bucket{job="okapi",le=~"1|1\\.0"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has paused for more than a second'
          description: >-
            Sessions expire if pauses become longer. Look for a lack of processor time (limits of the
            container, other programs), swapping, or a virtual machine that was moved.

      - alert: OkapiCheckpointOld
        expr: okapi_checkpoint_age_seconds{job="okapi"} > 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The last checkpoint of {{ $labels.instance }} is more than an hour old'
          description: >-
            Old logs cannot be removed, and a restart takes longer. The log says why checkpoints fail;
            usually it is the disk.

      - alert: OkapiNearSizeLimit
        expr: >-
          okapi_largest_bytes{job="okapi"}
          / ignoring (kind) group_left okapi_size_limit_bytes{job="okapi"} > 0.8
        labels: { severity: warning }
        annotations:
          summary: 'The largest {{ $labels.kind }} of {{ $labels.instance }} is near jute.maxbuffer'
          description: >-
            Above the limit, the server rejects requests, and Java clients lose their connection with
            every reply. Store less in a znode or below it, or increase jute.maxbuffer of all servers and
            clients. `okapi doctor` lists such znodes.

      - alert: OkapiRequestTooLong
        # The increase of long_request_count would miss requests before the first scrape.
        expr: okapi_long_request_bytes{job="okapi"} > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has rejected a request of {{ $value | humanize1024 }}B'
          description: >-
            It was too large. Its client may only have seen a lost connection, and an S3Queue of ClickHouse
            inserts its rows again. A warning in the log names the cause and the remedy. Usually: store less
            in a znode, divide a multi, or increase jute.maxbuffer of all servers and clients.

      - alert: OkapiZxidRollover
        expr: okapi_zxid_remaining{job="okapi"} < 1e8
        labels: { severity: info }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize }} transactions until a new epoch'
          description: >-
            The ensemble then elects a leader, which interrupts clients for a moment. To choose the time,
            restart the leader.

      - alert: OkapiConnectionsRejected
        expr: increase(connection_rejected{job="okapi"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has rejected connections'
          description: >-
            An address has more connections than maxClientCnxns, or the server more than maxCnxns; a
            warning in the log names client and limit. Look for a client that does not close its
            sessions (`cons`), or increase the limit.

      - alert: OkapiFileDescriptors
        expr: process_open_fds{job="okapi"} / process_max_fds{job="okapi"} > 0.8
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses most of its file descriptors'
          description: >-
            Without a free one, the server accepts no clients. Increase the limit of open files
            (LimitNOFILE, ulimit -n), and restart the server.

      - alert: OkapiCertificateExpires
        expr: okapi_certificate_remaining_days{job="okapi"} < 21
        labels: { severity: warning }
        annotations:
          summary: 'The certificate {{ $labels.subject }} of {{ $labels.instance }} expires soon'
          description: >-
            Afterwards, clients or other members cannot connect. Replace the key store, and restart the
            server unless client.certReload or sslQuorumReloadCertFiles is set.

      - alert: OkapiRevocationListExpires
        # Less than a week, and less than a quarter of what a new list had.
        expr: >-
          okapi_revocation_list_remaining_days{job="okapi"} < clamp_max(clamp_min(
          max_over_time(okapi_revocation_list_remaining_days{job="okapi"}[30d]) / 4, 0.02), 7)
        labels: { severity: warning }
        annotations:
          summary: 'A revocation list of {{ $labels.instance }} expires soon'
          description: >-
            Without a valid list, the server rejects all certificates of that authority. Issue a new list,
            and put it into crl.location, or check that the server reaches the distribution point.

      - alert: OkapiKerberosTicketEnds
        # A member replaces a ticket when a fifth of its life is left.
        expr: >-
          okapi_kerberos_ticket_remaining_seconds{job="okapi"} <=
          max_over_time(okapi_kerberos_ticket_remaining_seconds{job="okapi"}[1d]) * 0.15
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} gets no new Kerberos ticket for another member'
          description: >-
            Without a ticket, it cannot connect to that member in the next election. Its log has the
            cause; check the KDC and the keytab. Restart no member until then.

      - alert: OkapiBackupStale
        # A job reports to one member. The newest report counts, also if that member is down or has
        # lost its disk since. The limit is that of the newest report that has one. 120 s allow for
        # the scrape interval.
        expr: >-
          time() - 120 - max by (job, destination)
          (last_over_time(okapi_backup_last_success_timestamp_seconds{job="okapi"}[30d]))
          > max by (job, destination) (last_over_time(okapi_backup_max_age_seconds{job="okapi"}[30d])
          > 0 and topk by (job, destination)
          (1, last_over_time(okapi_backup_last_success_timestamp_seconds{job="okapi"}[30d])
          and last_over_time(okapi_backup_max_age_seconds{job="okapi"}[30d])))
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The backup {{ $labels.destination }} is stale'
          description: >-
            `okapi backup` fails, or does not run. Read its output, and start it again. If this backup
            is no longer wanted, retire it as docs/monitoring.md describes.

      - alert: OkapiDataDiffers
        expr: digest_mismatches_count{job="okapi"} > 0
        labels: { severity: critical }
        annotations:
          summary: 'The data of {{ $labels.instance }} differs from that of its leader'
          description: >-
            Two servers have made different data of the same transactions. Keep copies of the data
            directories of both, report it, and then replace the data of this server with an empty
            directory, so that it receives the data of the leader.
