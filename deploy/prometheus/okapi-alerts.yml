# Alert rules for Prometheus. They expect the job `okapi`:
#
#   scrape_configs:
#     - job_name: okapi
#       static_configs: [{ targets: ['zk1:2181', 'zk2:2181', 'zk3:2181'] }]
#
# The annotation `runbook` is the path of the alert's entry in Okapi's manual.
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
            The process has exited, hangs or is unreachable. Read the end of its log, and start it
            again. An ensemble of three tolerates the loss of one server, but not of two.
          runbook: docs/troubleshooting.md#missing-member

      - alert: OkapiNotServing
        expr: sum by (instance) (okapi_role{job="okapi"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is not serving clients'
          description: >-
            The server is loading its data, or has no leader. Check that a majority of the voters is
            running, and that they reach each other on the quorum and election ports.
            /readyz?verbose has the reason.
          runbook: docs/troubleshooting.md#no-quorum

      - alert: OkapiWritesRefused
        expr: okapi_refusing{job="okapi", refuses="writes"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses writes that add data: {{ $labels.cause }}'
          description: >-
            Clients cannot create znodes or take locks; reads continue. `okapi status --all` prints
            the cause and the remedy.
          runbook: docs/troubleshooting.md#refused-writes-or-clients

      - alert: OkapiClientsRefused
        # Some server refuses clients, and no server with a role for clients is left that does not.
        expr: >-
          count by (job) (okapi_refusing{job="okapi", refuses="clients"} > 0)
          unless on (job) (okapi_role{job="okapi", role!~"witness|read-only"} > 0
          unless on (instance) okapi_refusing{job="okapi", refuses="clients"} > 0)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'No server of {{ $labels.job }} accepts new clients'
          description: >-
            Each member is drained, or at a connection limit. `okapi status --all` prints the cause
            and the remedy.
          runbook: docs/troubleshooting.md#refused-writes-or-clients

      - alert: OkapiVoterMissing
        # In a rolling restart, one voter after another is missing. Each that returns is synchronized,
        # which restarts the two minutes, unless no scrape has seen all voters for a quarter of an hour.
        expr: >-
          synced_followers{job="okapi"} < quorum_size{job="okapi"} - 1
          unless (diff_count{job="okapi"} + snap_count{job="okapi"}
          > diff_count{job="okapi"} offset 1m + snap_count{job="okapi"} offset 1m
          and max_over_time(synced_followers{job="okapi"}[15m]) >= quorum_size{job="okapi"} - 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'A voter is not following the leader {{ $labels.instance }}'
          description: >-
            Fault tolerance is reduced. `okapi status --all` names the member. Start it, or read its
            log if it is running.
          runbook: docs/troubleshooting.md#missing-member

      - alert: OkapiDeclaredSizePending
        expr: okapi_declared_size_pending{job="okapi"} > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The ensemble of {{ $labels.instance }} has not reached its declared size'
          description: >-
            A membership change is stuck, or the server cannot read the size. `okapi status --all`
            prints what the ensemble is waiting for, and what to do.
          runbook: docs/troubleshooting.md#missing-member

      - alert: OkapiRepairPending
        expr: okapi_repair_pending{job="okapi"} > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has lost data, and is still waiting for its repair'
          description: >-
            It has no vote until it has caught up, so restart no other member, and do not empty this
            one. `okapi status --all` prints what it is waiting for, and what to do.
          runbook: docs/troubleshooting.md#damaged-member

      - alert: OkapiDataRepaired
        expr: okapi_recent_repairs{job="okapi"} > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has repaired its data within the last 24 hours'
          description: >-
            Its files were corrupt or missing; `okapi status --all` says which. Check its disk, and
            look for cleanup jobs. After three repairs in a day, further damage stops the member.
          runbook: docs/troubleshooting.md#damaged-member

      - alert: OkapiElections
        # Three losses, which Prometheus extrapolates to a little more or less. Okapi 0.5.0 and Apache
        # ZooKeeper have only looking_count, which also counts starts and handovers.
        expr: >-
          increase(okapi_leader_losses_total{job="okapi"}[15m]) > 2.5
          or (increase(looking_count{job="okapi"}[15m]) - resets(looking_count{job="okapi"}[15m]) > 4.5
          unless okapi_leader_losses_total{job="okapi"})
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has had repeated leader elections'
          description: >-
            Clients wait during each election. The log has the cause: lost connections, a slow disk
            or server pauses. Fix that, or raise syncLimit.
          runbook: docs/troubleshooting.md#frequent-elections

      - alert: OkapiSessionsExpiring
        # At least ten, and three times the rate of the hour before.
        expr: >-
          sum by (job) (increase(stale_sessions_expired{job="okapi"}[5m])) >= 10
          unless sum by (job) (increase(stale_sessions_expired{job="okapi"}[5m]))
          < sum by (job) (increase(stale_sessions_expired{job="okapi"}[1h] offset 5m)) / 4
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanize }} sessions of {{ $labels.job }} have expired in 5 minutes'
          description: >-
            Their clients have lost their locks and ephemeral znodes. The log line `session expired`
            names each client and the cause.
          runbook: docs/troubleshooting.md#session-expirations

      - alert: OkapiDiskFull
        expr: okapi_disk_usable_bytes{job="okapi"} <= 0
        labels: { severity: critical }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is below its low-water mark'
          description: >-
            Free disk space or enlarge the volume; the server resumes automatically. Do not delete
            transaction logs by hand. The usual cause is backups or other files on the same disk.
          runbook: docs/troubleshooting.md#full-disk

      - alert: OkapiDiskFillsSoon
        expr: okapi_disk_seconds_left{job="okapi"} < 24 * 3600
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} will be full in {{ $value | humanizeDuration }}'
          description: >-
            Enlarge the volume, or find out what is growing: `okapi doctor` compares logs and
            snapshots with autopurge.snapRetainCount.
          runbook: docs/troubleshooting.md#full-disk

      - alert: OkapiLogWaits
        expr: txn_log_held_time_ms{job="okapi"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write its transaction log'
          description: >-
            It acknowledges no writes. The disk is hung or full, or file descriptors are exhausted;
            the log reports which. Repair the volume, free disk space or raise the file descriptor
            limit.
          runbook: docs/troubleshooting.md#hung-disk

      - alert: OkapiWritesStalled
        expr: okapi_commit_wait_seconds{job="okapi"} > 10
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has a leader, but its writes are not committed'
          description: >-
            The quorum depends on a voter that is not acknowledging writes. `okapi status --all`
            names it. Repair its disk or network, or start a missing voter.
          runbook: docs/troubleshooting.md#hung-disk

      - alert: OkapiMemoryLow
        expr: okapi_memory_usable_bytes{job="okapi"} <= 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} is low on memory: its clients cannot add data'
          description: >-
            Delete unused znodes, or raise the container memory limit or the heap limit
            (NODE_OPTIONS=--max-old-space-size).
          runbook: docs/troubleshooting.md#low-memory

      - alert: OkapiSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (instance, le)
          (rate(okapi_fsync_seconds_bucket{job="okapi"}[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The p99 fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}'
          description: >-
            Every write waits for an fsync. Give dataLogDir a dedicated disk, and look for other
            programs that write to it.
          runbook: docs/troubleshooting.md#slow-requests

      - alert: OkapiPauses
        # Prometheus 3 stores le="1" as le="1.0"; after an upgrade, there are both series.
        expr: >-
          increase(okapi_event_loop_stall_seconds_count{job="okapi"}[10m])
          - sum without (le)
          (increase(okapi_event_loop_stall_seconds_bucket{job="okapi",le=~"1|1\\.0"}[10m])) > 0.5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has paused for more than a second'
          description: >-
            Longer pauses can expire sessions. Look for CPU throttling or contention, swapping, or a
            live migration of the virtual machine.
          runbook: docs/troubleshooting.md#slow-requests

      - alert: OkapiCheckpointOld
        expr: okapi_checkpoint_age_seconds{job="okapi"} > 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The last checkpoint of {{ $labels.instance }} is more than an hour old'
          description: >-
            Old transaction logs cannot be purged, and a restart takes longer. The log reports why
            checkpoints fail; the usual cause is the disk.
          runbook: docs/troubleshooting.md#checkpoint-failures

      - alert: OkapiNearSizeLimit
        expr: >-
          okapi_largest_bytes{job="okapi"}
          / ignoring (kind) group_left okapi_size_limit_bytes{job="okapi"} > 0.8
        labels: { severity: warning }
        annotations:
          summary: 'The largest {{ $labels.kind }} of {{ $labels.instance }} is near jute.maxbuffer'
          description: >-
            Above the limit, the server rejects requests, and Java clients disconnect on each such
            reply. Store less data or fewer children, or raise jute.maxbuffer on all servers and
            clients. `okapi doctor` lists the znodes.
          runbook: docs/troubleshooting.md#oversized-requests

      - alert: OkapiRequestTooLong
        # The increase of long_request_count would miss requests before the first scrape.
        expr: okapi_long_request_bytes{job="okapi"} > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has rejected a request of {{ $value | humanize1024 }}B'
          description: >-
            The request was too large. The client may have seen only a connection loss, and
            ClickHouse's S3Queue inserts its rows again. A warning in the log has the remedy.
            Usually: store less in the znode, split the multi, or raise jute.maxbuffer on all
            servers and clients.
          runbook: docs/troubleshooting.md#oversized-requests

      - alert: OkapiZxidRollover
        expr: okapi_zxid_remaining{job="okapi"} < 1e8
        labels: { severity: info }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value | humanize }} transactions until a new epoch'
          description: >-
            The ensemble then holds a leader election, which briefly interrupts clients. To choose
            the time, run `okapi handover` or restart the leader.
          runbook: docs/troubleshooting.md#zxid-rollover

      - alert: OkapiConnectionsRejected
        expr: increase(connection_rejected{job="okapi"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has rejected connections'
          description: >-
            An address has reached maxClientCnxns, or the server maxCnxns; a warning in the log
            names the client and the limit. Look for a client that leaks sessions (`okapi clients`),
            or raise the limit.
          runbook: docs/troubleshooting.md#rejected-connections

      - alert: OkapiFileDescriptors
        expr: process_open_fds{job="okapi"} / process_max_fds{job="okapi"} > 0.8
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is running out of file descriptors'
          description: >-
            When they are exhausted, the server accepts no new clients. Raise the limit
            (LimitNOFILE, ulimit -n), and restart the server.
          runbook: docs/troubleshooting.md#rejected-connections

      - alert: OkapiCertificateExpires
        expr: okapi_certificate_remaining_days{job="okapi"} < 21
        labels: { severity: warning }
        annotations:
          summary: 'The certificate {{ $labels.subject }} of {{ $labels.instance }} expires soon'
          description: >-
            Once it expires, clients or other members cannot connect. Replace the key store, and
            restart the server unless client.certReload or sslQuorumReloadCertFiles is set.
          runbook: docs/troubleshooting.md#expired-certificate

      - alert: OkapiRevocationListExpires
        # Less than a week, and less than a quarter of what a new list had.
        expr: >-
          okapi_revocation_list_remaining_days{job="okapi"} < clamp_max(clamp_min(
          max_over_time(okapi_revocation_list_remaining_days{job="okapi"}[30d]) / 4, 0.02), 7)
        labels: { severity: warning }
        annotations:
          summary: 'A certificate revocation list (CRL) of {{ $labels.instance }} expires soon'
          description: >-
            Without a valid CRL, the server rejects all certificates of that CA. Put a new CRL into
            crl.location, or check that the server reaches the distribution point.
          runbook: docs/troubleshooting.md#expired-certificate

      - alert: OkapiKerberosTicketEnds
        # A member replaces a ticket when a fifth of its life is left.
        expr: >-
          okapi_kerberos_ticket_remaining_seconds{job="okapi"} <=
          max_over_time(okapi_kerberos_ticket_remaining_seconds{job="okapi"}[1d]) * 0.15
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot renew its Kerberos ticket for another member'
          description: >-
            Without a ticket, it cannot connect to that member in the next election. Its log has the
            cause; check the KDC and the keytab. Do not restart any member until this is fixed.
          runbook: docs/troubleshooting.md#authentication-failures

      - alert: OkapiBackupStale
        # A job reports to one member. The newest report counts, even if that member is down or has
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
            `okapi backup` is failing or not running. Read its output, and start it again. If this
            destination is obsolete, retire it: docs/monitoring.md#backups.
          runbook: docs/troubleshooting.md#stale-backup

      - alert: OkapiDataDiffers
        expr: digest_mismatches_count{job="okapi"} > 0
        labels: { severity: critical }
        annotations:
          summary: 'The data of {{ $labels.instance }} has diverged from the leader'
          description: >-
            The same transactions produced different data on two servers. Report it as a bug. If a
            quorum of the others agrees, the wrong member repairs itself; else rebuild it.
          runbook: docs/troubleshooting.md#diverged-member
