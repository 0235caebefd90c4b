/**
 * Metrics that published dashboards and alert rules for ZooKeeper query. Credits: Grafana dashboard
 * 10465 («ZooKeeper by Prometheus»), the dashboard of Altinity's clickhouse-operator, and the alert
 * rules of ZooKeeper's documentation, Canonical and Altinity.
 */
export const PUBLIC_NAMES: Readonly<Record<string, readonly string[]>> = {
  'Grafana 10465': `
    ack_latency_sum add_dead_watcher_stall_time approximate_data_size avg_latency
    bytes_received_count close_session_prep_time_sum commit_commit_proc_req_queued_sum
    commit_count commit_process_time_sum commit_propagation_latency_sum
    concurrent_request_processing_in_commit_processor_sum connection_drop_count
    connection_drop_probability connection_rejected connection_request_count
    connection_token_deficit_sum dbinittime dbinittime_count dbinittime_sum
    dead_watchers_cleaner_latency_sum dead_watchers_cleared dead_watchers_queued diff_count
    digest_mismatches_count election_time election_time_count election_time_sum ensemble_auth_fail
    ensemble_auth_skip ensemble_auth_success ephemerals_count follower_sync_time_sum fsynctime
    fsynctime_count fsynctime_sum global_sessions jvm_classes_loaded jvm_gc_collection_seconds_sum
    jvm_memory_pool_bytes_used jvm_pause_time_ms_sum jvm_threads_current jvm_threads_deadlocked
    jvm_threads_state last_client_response_size last_proposal_size leader_uptime
    learner_commit_received_count learner_handler_qp_size_sum learners local_sessions
    local_write_committed_time_ms_sum looking_count max_client_response_size max_latency
    max_proposal_size min_client_response_size min_latency min_proposal_size
    node_changed_watch_count_sum node_children_watch_count_sum node_created_watch_count_sum
    node_deleted_watch_count_sum num_alive_connections om_commit_process_time_ms_sum
    om_proposal_process_time_ms_sum open_file_descriptor_count outstanding_changes_queued
    outstanding_changes_removed outstanding_requests outstanding_tls_handshake packets_received
    packets_sent pending_session_queue_size_sum prep_process_time_sum
    prep_processor_queue_size_sum prep_processor_queue_time_ms_sum prep_processor_request_queued
    propagation_latency_sum proposal_ack_creation_latency proposal_count proposal_latency_sum
    quit_leading_due_to_disloyal_voter quorum_ack_latency_sum quorum_size
    read_commit_proc_issued_sum read_commit_proc_req_queued_sum read_commitproc_time_ms_sum
    read_final_proc_time_ms_sum read_per_namespace_sum readlatency_sum
    reads_after_write_in_session_queue_sum reads_issued_from_session_queue_sum
    request_commit_queued requests_in_session_queue_sum response_packet_cache_hits
    response_packet_cache_misses response_packet_get_children_cache_hits
    response_packet_get_children_cache_misses revalidate_count server_write_committed_time_ms_sum
    session_queues_drained_sum sessionless_connections_expired snap_count snapshottime_count
    snapshottime_sum stale_sessions_expired startup_snap_load_time startup_snap_load_time_count
    startup_snap_load_time_sum startup_txns_loaded startup_txns_loaded_count
    startup_txns_loaded_sum sync_process_time_sum sync_processor_batch_size_sum
    sync_processor_queue_flush_time_ms_sum sync_processor_queue_size_sum
    sync_processor_request_queued synced_non_voting_followers synced_observers
    time_waiting_empty_pool_in_commit_processor_read_ms_sum tls_handshake_exceeded
    unrecoverable_error_count updatelatency_sum uptime watch_count
    write_batch_time_in_commit_processor_sum write_commit_proc_issued_sum
    write_commit_proc_req_queued_sum write_commitproc_time_ms_sum write_final_proc_time_ms_sum
    write_per_namespace_sum znode_count
  `
    .trim()
    .split(/\s+/),
  Altinity: `
    ack_latency close_session_prep_time commit_process_time_count commit_propagation_latency_count
    dead_watchers_cleaner_latency_count jvm_pause_time_ms node_children_watch_count_count
    prep_process_time_count prep_processor_queue_time_ms propagation_latency_count
    proposal_ack_creation_latency_count proposal_ack_creation_latency_sum proposal_latency_count
    quorum_ack_latency_count read_commitproc_time_ms_count readlatency snapshottime
    sync_process_time sync_process_time_count sync_processor_batch_size
    sync_processor_batch_size_count sync_processor_queue_flush_time_ms sync_processor_queue_size
    sync_processor_queue_size_count updatelatency write_commitproc_time_ms_count
  `
    .trim()
    .split(/\s+/),
  'alert rules': `
    up znode_count num_alive_connections approximate_data_size watch_count election_time_count
    open_file_descriptor_count max_file_descriptor_count fsynctime fsynctime_sum snapshottime_sum
    avg_latency outstanding_requests pending_syncs pending_session_queue_size
    outstanding_tls_handshake unsuccessful_handshake connection_rejected ephemerals_count
    unrecoverable_error_count uptime request_throttle_wait_count response_packet_cache_hits
    response_packet_cache_misses response_packet_get_children_cache_hits
    response_packet_get_children_cache_misses ensemble_auth_fail large_requests_rejected
    stale_requests_dropped digest_mismatches_count sessionless_connections_expired
    jvm_memory_bytes_used jvm_memory_bytes_max jvm_threads_deadlocked
  `
    .trim()
    .split(/\s+/),
};
