/**
 * The metrics of a server, one row each: name, kind and help text. `mntr`, `/metrics` and the
 * reference are derived from the rows. Rows are class fields, because V8 would store an object
 * literal of this size as a dictionary, which is slower on the request path.
 */
import { BucketHistogram } from './bucket-histogram.ts';
import { Counter, Gauge, GaugeSet, type Metric, MetricSet, type NumberKind } from './metric.ts';
import { PercentileSummary, Summary } from './summary.ts';

const counter = (help?: string) => new Counter(help);
const summary = (help?: string) => new Summary(help);
const percentiles = (help?: string) => new PercentileSummary(help);
const counterSet = (help?: string) => new MetricSet('counter', counter, help);
const summarySet = (help?: string) => new MetricSet('summary', summary, help);
const percentilesSet = (help?: string) => new MetricSet('summary', percentiles, help);
const gauge = (help?: string, kind: NumberKind = 'integer') => new Gauge(kind, help);
const gaugeSet = <L extends string>(labels: readonly L[], help: string) =>
  new GaugeSet(labels, help);

/** What Okapi measures of Apache ZooKeeper 3.10's metrics, under their names there. */
export class ApacheMetrics {
  // Gauges. check_zookeeper.py reads only the first 2048 bytes of `mntr`, so these are first.
  readonly avg_latency = gauge('Mean time from a request to its reply, in ms.', 'double');
  readonly max_latency = gauge('Longest time from a request to its reply, in ms.');
  readonly min_latency = gauge('Shortest time from a request to its reply, in ms.');
  readonly packets_received = gauge('Requests, and four-letter words.');
  readonly packets_sent = gauge('Replies, and watch events.');
  readonly num_alive_connections = gauge('Connections of clients.');
  readonly outstanding_requests = gauge('Requests without a reply.');
  readonly uptime = gauge('Time since the server has its current role, in ms.');
  readonly znode_count = gauge('Znodes.');
  readonly watch_count = gauge('Watches.');
  readonly ephemerals_count = gauge('Ephemeral znodes.');
  readonly approximate_data_size = gauge('Characters of all paths, and bytes of all data.');
  readonly global_sessions = gauge('Sessions of the ensemble.');
  readonly local_sessions = gauge('Local sessions of this server.');
  readonly open_file_descriptor_count = gauge('Open file descriptors.');
  readonly max_file_descriptor_count = gauge('Limit of file descriptors.');
  readonly connection_drop_probability = gauge(
    'Probability with which the throttle rejects a new connection.',
    'double',
  );
  readonly last_client_response_size = gauge('Size of the last reply, in bytes.');
  readonly max_client_response_size = gauge('Size of the largest reply, in bytes.');
  readonly min_client_response_size = gauge('Size of the smallest reply, in bytes.');
  readonly outstanding_tls_handshake = gauge();
  readonly auth_failed_count = gauge('Failed authentications.');
  readonly non_mtls_remote_conn_count = gauge();
  readonly non_mtls_local_conn_count = gauge();
  readonly quota_count_limit_per_namespace = gaugeSet(['key'], 'Quota: number of znodes.');
  readonly quota_bytes_limit_per_namespace = gaugeSet(['key'], 'Quota: bytes.');
  readonly quota_count_usage_per_namespace = gaugeSet(['key'], 'Znodes below a quota.');
  readonly quota_bytes_usage_per_namespace = gaugeSet(['key'], 'Bytes below a quota.');
  readonly quorum_size = gauge('Voters of the ensemble.');
  readonly learners = gauge('Servers that follow this leader.');
  readonly synced_followers = gauge('Followers that are up to date.');
  readonly synced_non_voting_followers = gauge('Followers without a vote that are up to date.');
  readonly synced_observers = gauge('Observers that are up to date.');
  readonly pending_syncs = gauge('Sync requests that wait for the quorum.');
  readonly leader_uptime = gauge('Time since this server leads, in ms.');
  readonly last_proposal_size = gauge('Size of the last transaction, in bytes.');
  readonly max_proposal_size = gauge('Size of the largest transaction, in bytes.');
  readonly min_proposal_size = gauge('Size of the smallest transaction, in bytes.');

  // Requests and replies
  readonly readlatency = percentiles('Time from a read to its reply, in ms.');
  readonly updatelatency = percentiles('Time from a write to its reply, in ms.');
  readonly bytes_received_count = counter('Bytes of requests.');
  readonly response_bytes = counter('Bytes of replies.');
  readonly watch_bytes = counter('Bytes of watch events.');
  readonly large_requests_rejected = counter('Requests above largeRequestMaxBytes.');
  readonly stale_requests = counter('Requests whose client has gone, or that waited too long.');
  readonly stale_requests_dropped = counter('Stale requests that were not executed.');
  readonly throttled_ops = counter('Requests that waited too long in the throttle.');
  readonly request_throttle_wait_count = counter('Requests that waited in the throttle.');
  readonly request_throttle_queue_time_ms = percentiles('Time of requests in the throttle, in ms.');

  // Connections
  readonly connection_request_count = counter('New connections.');
  readonly connection_rejected = counter('Connections above maxClientCnxns or maxCnxns.');
  readonly connection_drop_count = counter(
    'Connections that clients have closed, or that were silent for too long.',
  );
  readonly connection_revalidate_count = counter();
  readonly connection_token_deficit = summary('Tokens that the throttle of connections lacked.');
  readonly sessionless_connections_expired = counter(
    'Connections that were closed because they requested no session.',
  );
  readonly cnxn_closed_without_zk_server_running = counter();
  readonly unsuccessful_handshake = counter();
  readonly tls_handshake_exceeded = counter();
  readonly insecure_admin_count = counter();
  readonly ensemble_auth_success = counter();
  readonly ensemble_auth_fail = counter();
  readonly ensemble_auth_skip = counter();

  // Sessions and watches
  readonly stale_sessions_expired = counter('Expired sessions.');
  readonly revalidate_count = counter(
    'Sessions of reconnected clients that this leader has checked.',
  );
  readonly node_created_watch_count = summary(
    'Watches that the creation of a znode has triggered.',
  );
  readonly node_deleted_watch_count = summary(
    'Watches that the deletion of a znode has triggered.',
  );
  readonly node_changed_watch_count = summary('Watches that a change of data has triggered.');
  readonly node_children_watch_count = summary('Watches that a change of children has triggered.');

  // Transaction log
  readonly fsynctime = summary('Time to write the log to the disk, in ms.');
  readonly sync_processor_batch_size = summary(
    'Transactions that are written to the disk together.',
  );

  // Commit and application
  readonly digest_mismatches_count = counter(
    'Differences between the data of this server and that of the leader.',
  );

  // Start, snapshots and restore
  readonly dbinittime = summary('Time to load the data at the start, in ms.');
  readonly startup_txns_loaded = summary('Transactions of the log that the start has replayed.');
  readonly startup_txns_load_time = summary('Time to replay the log at the start, in ms.');
  readonly startup_snap_load_time = summary('Time to load the stored state at the start, in ms.');
  readonly snapshottime = summary('Time to write a snapshot, in ms.');
  readonly snapshot_error_count = counter('Failed snapshots.');
  readonly snapshot_rate_limited_count = counter();
  readonly restore_time = summary();
  readonly restore_error_count = counter();
  readonly restore_rate_limited_count = counter();
  readonly jvm_pause_time_ms = percentiles('Pauses of the event loop from 10 ms.');

  // The quorum
  readonly election_time = summary('Time of elections, in ms.');
  readonly looking_count = counter('Searches for a leader.');
  readonly okapi_leader_losses_total = counter(
    'Times that this server has lost its leader or its quorum, other than by a handover or a reconfig.',
  );
  readonly unavailable_time = summary('Time without a leader, in ms.');
  readonly leader_unavailable_time = summary(
    'Time from the loss of a leader until this server leads, in ms.',
  );
  readonly diff_count = counter('Learners that received the transactions that they lacked.');
  readonly snap_count = counter('Learners that received all data.');
  readonly commit_count = counter('Committed transactions.');
  readonly inflight_snap_count = summary('Learners that receive all data at the same time.');
  readonly inflight_diff_count = summary(
    'Learners that receive missing transactions at the same time.',
  );
  readonly follower_sync_time = summary('Time until a follower is up to date, in ms.');
  readonly observer_sync_time = summary('Time until an observer is up to date, in ms.');
  readonly proposal_count = counter('Proposed transactions.');
  readonly proposal_latency = percentiles();
  readonly proposal_ack_creation_latency = percentiles();
  readonly propagation_latency = percentiles(
    'Time from the leader to the clients of this server, in ms.',
  );
  readonly commit_propagation_latency = percentiles();
  readonly quorum_ack_latency = percentiles(
    'Time until a quorum has a transaction on disk, in ms.',
  );
  readonly quit_leading_due_to_disloyal_voter = counter();
  readonly learner_proposal_received_count = counter(
    'Transactions that a leader has proposed to this server.',
  );
  readonly learner_commit_received_count = counter('Commits that this server has received.');
  readonly om_commit_process_time_ms = percentiles();
  readonly op_count_total = counter(
    'Requests of the clients of this server, except failed single writes.',
  );
  readonly ttl_node_created_count = counter('TTL znodes that were created.');
  readonly ttl_node_deleted_count = counter('TTL znodes that were deleted or have expired.');

  // By namespace (first component of a path) or by peer (server id)
  readonly read_per_namespace = summarySet(
    'Bytes of each read, by the first component of its path.',
  );
  readonly write_per_namespace = summarySet(
    'Bytes of each write, by the first component of its path.',
  );
  readonly quota_exceeded_error_per_namespace = counterSet('Writes above a quota.');
  readonly learner_handler_qp_size = summarySet('Packets that wait to be sent to a learner.');
  readonly ack_latency = percentilesSet('Time until each server has a transaction on disk, in ms.');
}

/** Adds Okapi's own metrics. A name ends in its unit or in `_count`. */
export class MetricTable extends ApacheMetrics {
  readonly disk_free_bytes = gauge('Free space of the disk that is nearest to its low-water mark.');
  readonly disk_low_water_bytes = gauge(
    'Free space below which a leader hands over, or else rejects new data.',
  );
  readonly disk_low_refused_count = counter(
    'Writes that were rejected because the disk was almost full.',
  );
  readonly keeper_flags_announced = gauge(
    'With clickhouse.enabled: 1 if the feature flags are announced, else 0.',
  );
  readonly memory_limit_bytes = gauge('Memory limit of the container, the machine or the heap.');
  readonly memory_available_bytes = gauge('Memory that is available below this limit.');
  readonly memory_low_water_bytes = gauge(
    'Available memory below which the clients of this server cannot add data.',
  );
  readonly memory_low_refused_count = counter('Writes that were rejected because memory was low.');
  readonly txn_log_held_time_ms = gauge(
    'Time for which the server has been waiting for a stalled or full disk, or a descriptor, in ms.',
  );
  readonly txn_log_held_count = counter(
    'How often the log had to wait for disk space or a file descriptor.',
  );
  readonly checkpoint_time_ms = summary('Time to write a checkpoint, in ms.');
  readonly checkpoint_error_count = counter('Failed checkpoints.');
  readonly socket_thread_read_count = counter(
    'Reads that socket threads have answered without the main thread.',
  );
  readonly purged_file_count = counter('Logs and snapshots that were purged.');
  readonly long_data_count = gauge('Znodes whose data Java clients cannot read.');
  readonly long_child_list_count = gauge('Znodes whose list of children Java clients cannot read.');
  readonly long_request_count = counter(
    'Requests that were rejected for their size, such as those above `jute.maxbuffer`.',
  );
  readonly slow_reader_disconnect_count = counter(
    'Clients that were disconnected because they did not read replies.',
  );
  readonly stalled_request_count = counter(
    'Clients that were disconnected because they stalled in a long request.',
  );
  readonly memory_budget_limit_bytes = gauge(
    'Size of the memory budget for requests, replies and watch events.',
  );
  readonly memory_budget_used_bytes = gauge(
    'Memory held by requests, unsent replies and unsent watch events.',
  );
  readonly request_budget_used_bytes = gauge(
    'The part of the memory budget for requests and their reservations.',
  );
  readonly backpressure_wait_count = counter(
    'Requests that have waited until earlier ones were committed.',
  );
  readonly okapi_flood_waits_total = counter(
    'Rounds for which a flood of writes has yielded to other writers; normal during a bulk load.',
  );
  readonly backpressured_connections = gauge(
    'Connections that wait for the memory budget or for earlier commits.',
  );
  readonly socket_thread_count = gauge(
    'Running socket threads; 0 if the main thread serves the clients.',
  );
  readonly available_processor_count = gauge(
    'CPUs available to the server at startup, by affinity and CPU quota.',
  );
  readonly log_lines_dropped_count = gauge(
    'Log lines dropped because standard output did not accept them.',
  );

  // Names with the prefix `okapi_` are only for Prometheus.
  readonly okapi_build_info = gaugeSet(['version'], 'Version of the server.');
  readonly okapi_role = gaugeSet(
    ['role'],
    '1 for the current role. All are 0 while the server has none, or accepts no clients and is not a witness.',
  );
  readonly okapi_refusing = gaugeSet(
    ['refuses', 'cause'],
    '1 while the server refuses writes that add data, or new clients, for this cause.',
  );
  readonly okapi_fsync_seconds = new BucketHistogram(
    [0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10],
    'Histogram of the time to write the transaction log to the disk.',
  );
  readonly okapi_disk_wait_seconds = gauge(
    'Age of the oldest pending disk operation, in steps of a twentieth of `syncLimit`.',
  );
  readonly okapi_commit_wait_seconds = gauge(
    'Time for which proposals have waited without any commit.',
  );
  readonly okapi_disk_usable_bytes = gauge('Free space above the low-water mark of the disk.');
  readonly okapi_memory_usable_bytes = gauge('Available memory above the low-water mark.');
  readonly okapi_disk_seconds_left = gauge(
    'Time until the low-water mark of the disk at the rate of the last six hours; NaN until ten minutes after the first scrape.',
  );
  readonly okapi_memory_seconds_left = gauge(
    'Time until the low-water mark of the memory at the rate of the last six hours; NaN until ten minutes after the first scrape.',
  );
  readonly okapi_checkpoint_age_seconds = gauge(
    'Time since the last checkpoint, or since the start; 0 if nothing has changed since.',
  );
  readonly okapi_history_seconds = gauge(
    'How far back the logs and snapshots of this server reach.',
  );
  readonly okapi_repair_pending = gauge('1 while a member has no vote, because it has lost data.');
  readonly okapi_recent_repairs = gauge('How often a member has repaired its data in 24 hours.');
  readonly okapi_zxid_remaining = gauge(
    'Transactions until the zxid counter rolls over, which forces a leader election.',
  );
  readonly okapi_size_limit_bytes = gauge(
    'Largest request, and largest reply that Java clients accept (`jute.maxbuffer`).',
  );
  readonly okapi_largest_bytes = gaugeSet(
    ['kind'],
    'Largest `request`, `reply` and changed `child_list` of the last five to ten minutes.',
  );
  readonly okapi_long_request_bytes = gauge(
    'Largest request rejected for its size in the last five to ten minutes; 0 if none.',
  );
  readonly okapi_top_client_requests_per_second = gaugeSet(
    ['address'],
    'Requests of the five busiest client addresses.',
  );
  readonly okapi_kerberos_ticket_remaining_seconds = gauge(
    'Time until the first Kerberos ticket for another member expires; 0 if one is missing.',
  );
  readonly okapi_declared_size = gauge('With `declaredSize`: the number of members.');
  readonly okapi_declared_size_pending = gauge(
    '1 while the ensemble does not serve at its declared size, or cannot read it.',
  );
  readonly okapi_certificate_remaining_days = gaugeSet(
    ['use', 'subject'],
    'Days until each certificate that the server presents, or its CA, expires; `use` is `client`, `quorum` or `admin`.',
  );
  readonly okapi_revocation_list_remaining_days = gaugeSet(
    ['use', 'source'],
    'Days until the earliest `nextUpdate` of the CRLs; `source` is `file`, or `download` for those fetched for open connections.',
  );
}

const APACHE_METRICS = new ApacheMetrics();

/** Names of the metrics that Apache ZooKeeper does not have. */
export const OWN_NAMES = Object.keys(new MetricTable()).filter((name) => !(name in APACHE_METRICS));

/**
 * Apache ZooKeeper's metrics that stay 0 in Okapi, with the reason. They are shown, because a
 * dashboard or an alert without its series looks broken.
 */
export const UNMEASURED: readonly [why: string, Record<string, (help: string) => Metric>][] = [
  [
    'a reply is copied from the znode, which is stored in its wire format; there is no response cache',
    {
      response_packet_cache_hits: counter,
      response_packet_cache_misses: counter,
      response_packet_get_children_cache_hits: counter,
      response_packet_get_children_cache_misses: counter,
    },
  ],
  [
    'there is no cleaner thread; the event loop removes the watches of closed connections, over several turns if they are many',
    {
      add_dead_watcher_stall_time: counter,
      dead_watchers_queued: counter,
      dead_watchers_cleared: counter,
      dead_watchers_cleaner_latency: percentiles,
    },
  ],
  [
    'there is no chain of processors with a queue each; a write that waits, as behind a long multi, counts in outstanding_requests and updatelatency',
    {
      prep_processor_queue_time_ms: percentiles,
      prep_processor_queue_size: summary,
      prep_processor_request_queued: counter,
      outstanding_changes_queued: counter,
      outstanding_changes_removed: counter,
      sync_processor_queue_size: summary,
      sync_processor_request_queued: counter,
      sync_processor_queue_time_ms: percentiles,
      learner_request_processor_queue_size: summary,
    },
  ],
  [
    'this step is not timed, because it usually takes microseconds; okapi_event_loop_stall_seconds shows long steps',
    {
      prep_process_time: summary,
      close_session_prep_time: percentiles,
      proposal_process_time: summary,
      sync_process_time: summary,
      commit_process_time: summary,
      read_final_proc_time_ms: percentiles,
      write_final_proc_time_ms: percentiles,
      socket_closing_time: summary,
    },
  ],
  [
    'fsynctime and sync_processor_batch_size show the time and the size of each write to the log',
    {
      sync_processor_queue_flush_time_ms: percentiles,
      sync_processor_queue_and_flush_time_ms: percentiles,
    },
  ],
  [
    'a request waits for the writes of its own session in the queue of its connection, which outstanding_requests counts',
    {
      request_commit_queued: counter,
      requests_in_session_queue: summary,
      pending_session_queue_size: summary,
      reads_after_write_in_session_queue: summary,
      reads_issued_from_session_queue: summary,
      session_queues_drained: summary,
      read_commit_proc_req_queued: summary,
      write_commit_proc_req_queued: summary,
      commit_commit_proc_req_queued: summary,
      read_commit_proc_issued: summary,
      write_commit_proc_issued: summary,
    },
  ],
  [
    'updatelatency, quorum_ack_latency and propagation_latency show the time of a write, and readlatency the time of a read',
    {
      read_commitproc_time_ms: percentiles,
      write_commitproc_time_ms: percentiles,
      local_write_committed_time_ms: percentiles,
      server_write_committed_time_ms: percentiles,
    },
  ],
  [
    'one thread owns the state; there is no pool of workers between commit and application',
    {
      time_waiting_empty_pool_in_commit_processor_read_ms: summary,
      write_batch_time_in_commit_processor: summary,
      concurrent_request_processing_in_commit_processor: summary,
      requests_not_forwarded_to_commit_processor: counter,
      skip_learner_request_to_next_processor_count: counter,
    },
  ],
  [
    'packets for a learner carry no time; learner_handler_qp_size and ack_latency show a learner that lags',
    { learner_handler_qp_time_ms: percentilesSet },
  ],
  [
    'a follower sends its observers a transaction only when it is committed',
    { om_proposal_process_time_ms: percentiles },
  ],
  ['no reply is built for a closed connection', { stale_replies: counter }],
  ['the process ends after an unrecoverable error', { unrecoverable_error_count: counter }],
  ['the server does not use Netty', { netty_queued_buffer_capacity: summary }],
];
