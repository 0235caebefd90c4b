import type { DiagnosticText } from './diagnostics.ts';

/** Why a word of keepalived has no effect. */
export type Omission =
  /** Nothing is missing without it, and one note stands for all words on the subject. */
  | { readonly kind: 'needless'; readonly subject: string; text(word: string): DiagnosticText }
  /** Something is lost without it; a warning names the loss and a remedy. */
  | { readonly kind: 'missing'; text(word: string): DiagnosticText };

type Block = {
  readonly words: ReadonlySet<string>;
  readonly omissions: ReadonlyMap<string, Omission>;
};

function needless(subject: string, instead: string): Omission {
  return {
    kind: 'needless',
    subject,
    text: (word) => ({ what: `${word} has no effect, like all words about ${subject}`, instead }),
  };
}

/** `lost` says what a user of keepalived loses. */
function missing(lost: string, remedy: string): Omission {
  return {
    kind: 'missing',
    text: (word) => ({ what: `okapi vip does not support ${word}`, instead: lost, remedy }),
  };
}

const PACKETS: Omission = needless(
  'VRRP packets',
  'nothing is multicast; the machines agree through the ensemble',
);
const PROCESS: Omission = needless(
  'keepalived’s processes and sockets',
  'systemd sets the priority and the limits of okapi vip',
);
const FILTER: Omission = needless('packet filters', 'okapi vip has an nftables table of its own');
const DEFAULT: Omission = needless('what okapi vip does anyway', 'nothing is lost');
const VMAC_DETAIL: Omission = needless('the details of use_vmac', 'no interface is created');

const VMAC: Omission = missing(
  'no interface is created, and the MAC address changes with the holder',
  'check that neighbours accept gratuitous ARP and that no firewall rule names the interface, ' +
    'then remove the word',
);
const EXTRA_GARP: Omission = missing(
  'other interfaces get no announcements of their own',
  'use garp_master_refresh',
);
const DOWN_TIMER: Omission = missing(
  'a failed holder is replaced after three times advert_int',
  'change advert_int',
);
const LINKBEAT: Omission = missing(
  'the driver is not polled; the link state that the kernel reports counts',
  'if ip link does not show a pulled cable, use a vrrp_script with ethtool',
);
const BFD: Omission = missing('no BFD session is opened or tracked', 'use a vrrp_script');
const SNMP: Omission = missing('there is no SNMP agent and no trap', 'use @okapi metrics');
const SYNC_DAEMON: Omission = missing(
  'IPVS connections are not copied to the backups, and end when the address moves',
  'run ipvsadm --start-daemon master and ipvsadm --start-daemon backup at boot',
);
const CHECK_LOG: Omission = missing(
  'a failed check is logged only when the state of the server changes',
  'use the metric okapi_vip_real_server_up',
);
const TLS_CLOSE: Omission = missing(
  'a TLS connection may end without close_notify',
  'remove the line if the log of the server stays quiet',
);

type Omitted = readonly [omission: Omission, words: string];

function block(read: string, ...omitted: readonly Omitted[]): Block {
  const omissions = new Map(
    omitted.flatMap(([omission, words]) => words.split(/\s+/).map((word) => [word, omission])),
  );
  return { words: new Set([...read.split(/\s+/), ...omissions.keys()]), omissions };
}

const NOTIFY =
  'notify_master notify_backup notify_fault notify_stop notify smtp_alert notify_priority_changes';
const TRACK = 'track_interface track_script track_process track_file';
const CHECK_TIMES = 'retry delay_before_retry delay_loop warmup alpha';
const CONNECTION = `${CHECK_TIMES} nb_get_retry connect_ip connect_port bindto bind_port connect_timeout`;
const CHECK_OMISSIONS: readonly Omitted[] = [
  [
    missing('the check takes the normal route to the server', 'use bindto, or MISC_CHECK'),
    'bind_if fwmark',
  ],
  [CHECK_LOG, 'log_all_failures'],
];
const HTTP: Block = block(
  `${CONNECTION} url virtualhost http_protocol enable_sni sni_name`,
  ...CHECK_OMISSIONS,
  [DEFAULT, 'fast_recovery'],
  [TLS_CLOSE, 'tls_compliant'],
);

const TOP_LEVEL: Block = block(
  'global_defs vrrp_instance vrrp_script vrrp_track_process track_file vrrp_track_file ' +
    'vrrp_sync_group virtual_server virtual_server_group static_ipaddress static_routes static_rules',
  [PROCESS, 'child_wait_time'],
  [FILTER, 'namespace_with_ipsets'],
  [
    missing('the pid file and the log keep their default names', 'use the option --pid'),
    'use_pid_dir instance',
  ],
  [
    missing('everything runs in the namespace of the process', 'start it with ip netns exec'),
    'net_namespace net_namespace_ipvs',
  ],
  [missing('announcements are not paced by switch', 'use vrrp_garp_interval'), 'garp_group'],
  [LINKBEAT, 'linkbeat_use_polling linkbeat_interfaces'],
  [
    missing('a short loss of the link moves the address', 'use a vrrp_script with fall and rise'),
    'interface_up_down_delays',
  ],
  [
    missing('the loss of a static address or route moves nothing', 'use a vrrp_script'),
    'track_group',
  ],
  [
    missing('SSL_GET sends no client certificate and verifies none', 'use MISC_CHECK with curl'),
    'SSL',
  ],
  [BFD, 'bfd_instance'],
);

const GLOBAL_DEFS: Block = block(
  'default_interface ' +
    'notification_email notification_email_from smtp_server smtp_helo_name router_id ' +
    'smtp_connect_timeout smtp_alert smtp_alert_vrrp smtp_alert_checker script_user ' +
    'enable_script_security vrrp_strict vrrp_garp_interval vrrp_gna_interval ' +
    'vrrp_garp_master_delay vrrp_garp_master_repeat vrrp_garp_master_refresh ' +
    'vrrp_startup_delay vrrp_delay_after_boot notify_fifo notify_fifo_script vrrp_notify_fifo ' +
    'vrrp_notify_fifo_script lvs_notify_fifo lvs_notify_fifo_script ' +
    'vrrp_notify_priority_changes fifo_write_vrrp_states_on_reload ' +
    'vrrp_garp_master_refresh_repeat',
  [
    PACKETS,
    'vrrp_mcast_group4 vrrp_mcast_group6 vrrp_skip_check_adv_addr vrrp_check_unicast_src ' +
      'vrrp_version v3_checksum_as_v2 vrrp_lower_prio_no_advert vrrp_higher_prio_send_advert ' +
      'vrrp_garp_lower_prio_delay vrrp_garp_lower_prio_repeat vrrp_rx_bufs_policy ' +
      'vrrp_rx_bufs_multiplier log_unknown_vrids disable_local_igmp vrrp_owner_ignore_adverts',
  ],
  [
    PROCESS,
    'max_auto_priority min_auto_priority_delay vrrp_priority vrrp_rt_priority ' +
      'vrrp_rlimit_rttime vrrp_rlimit_rtime checker_priority checker_rt_priority ' +
      'checker_rlimit_rttime checker_rlimit_rtime bfd_process_name bfd_priority bfd_no_swap ' +
      'bfd_rt_priority bfd_cpu_affinity bfd_rlimit_rttime bfd_rlimit_rtime ' +
      'vrrp_netlink_cmd_rcv_bufs vrrp_netlink_cmd_rcv_bufs_force ' +
      'vrrp_netlink_monitor_rcv_bufs vrrp_netlink_monitor_rcv_bufs_force ' +
      'lvs_netlink_cmd_rcv_bufs lvs_netlink_cmd_rcv_bufs_force ' +
      'lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force ' +
      'process_monitor_rcv_bufs process_monitor_rcv_bufs_force random_seed tmp_config_directory',
  ],
  [
    FILTER,
    'vrrp_iptables vrrp_ipsets nftables nftables_priority nftables_ifindex nftables_ipvs ' +
      'nftables_ipvs_priority nftables_ipvs_start_fwmark nftables_counters',
  ],
  [DEFAULT, 'dynamic_interfaces reload_check_config use_symlink_paths'],
  [VMAC_DETAIL, 'vmac_prefix vmac_addr_prefix'],
  [EXTRA_GARP, 'vrrp_garp_extra_if vrrp_vmac_garp_intvl'],
  [
    missing(
      'each address is announced as often as by default',
      'write vrrp_garp_master_repeat 1 and vrrp_garp_master_delay 0',
    ),
    'vrrp_min_garp',
  ],
  [DOWN_TIMER, 'vrrp_down_timer_adverts'],
  [
    missing('no process gets this name', 'watch the systemd unit okapi-vip instead'),
    'process_names process_name vrrp_process_name checker_process_name lvs_process_name',
  ],
  [
    missing('the process can be swapped out', 'set MemorySwapMax=0 in the systemd unit'),
    'vrrp_no_swap checker_no_swap',
  ],
  [
    missing('the process runs on any CPU', 'set CPUAffinity in the systemd unit'),
    'vrrp_cpu_affinity checker_cpu_affinity',
  ],
  [missing('scripts inherit the umask of the process', 'set UMask in the systemd unit'), 'umask'],
  [
    missing('scripts get no supplementary groups', 'name the group after the user'),
    'set_supplementary_groups',
  ],
  [
    missing('nothing is reloaded on a schedule', 'use a systemd timer'),
    'reload_time_file reload_repeat',
  ],
  [
    missing('no file shows that a reload is in progress', 'replace files by renaming them'),
    'reload_file',
  ],
  [
    missing('an include that finds no file does not stop the start', 'run okapi vip lint first'),
    'include_check',
  ],
  [
    missing('these files are not written as the word says', 'use okapi vip status --json'),
    'config_save_dir data_use_instance json_version state_dump_file stats_dump_file json_dump_file',
  ],
  [
    missing('names of routing tables are those that ip knows', 'write their numbers'),
    'iproute_etc_dir iproute_usr_dir',
  ],
  [
    missing('the script is not run', 'use ExecStartPre and ExecStopPost of the systemd unit'),
    'startup_script startup_script_timeout shutdown_script shutdown_script_timeout',
  ],
  [
    SNMP,
    'snmp_socket enable_traps enable_snmp_vrrp enable_snmp_keepalived enable_snmp_rfc ' +
      'enable_snmp_rfcv2 enable_snmp_rfcv3 enable_snmp_checker ' +
      'snmp_rs_stats_update_interval snmp_vs_stats_update_interval',
  ],
  [
    missing('there is no D-Bus service', 'use okapi vip status --json, or notify scripts'),
    'enable_dbus dbus_service_name dbus_no_interface_name',
  ],
  [SYNC_DAEMON, 'lvs_sync_daemon'],
  [missing('IPVS keeps its timeouts', 'run ipvsadm --set at boot'), 'lvs_timeouts'],
  [
    missing('IPVS services that the file does not name stay', 'run ipvsadm --clear in the unit'),
    'lvs_flush lvs_flush_on_stop lvs_flush_onstop',
  ],
  [missing('faults are mailed too', 'filter them by their subject'), 'no_email_faults'],
  [missing('real servers are mailed too', 'write smtp_alert_checker off'), 'no_checker_emails'],
  [
    missing('notify_up does not run at the start', 'use alpha in the virtual server'),
    'rs_init_notifies',
  ],
  [CHECK_LOG, 'checker_log_all_failures'],
);

const VRRP_INSTANCE: Block = block(
  'state interface virtual_router_id priority advert_int authentication virtual_ipaddress ' +
    'virtual_ipaddress_excluded accept no_accept ' +
    'nopreempt preempt preempt_delay dont_track_primary ' +
    'virtual_routes virtual_rules ' +
    'promote_secondaries ' +
    'unicast_src_ip unicast_peer garp_master_delay garp_master_repeat garp_master_refresh ' +
    `garp_master_refresh_repeat strict_mode ${TRACK} ${NOTIFY}`,
  [
    PACKETS,
    'mcast_src_ip mcast_dst_ip unicast_ttl unicast_fault_no_peer version check_unicast_src ' +
      'old_unicast_checksum native_ipv6 v3_checksum_as_v2 skip_check_adv_addr ' +
      'garp_lower_prio_delay garp_lower_prio_repeat timer_expired_backup thread_timer_expired ' +
      'lower_prio_no_advert higher_prio_send_advert kernel_rx_buf_size owner_ignore_adverts',
  ],
  [PROCESS, 'debug'],
  [DEFAULT, 'no_virtual_ipaddress'],
  [VMAC, 'use_vmac use_vmac_addr use_ipvlan'],
  [VMAC_DETAIL, 'vmac_xmit_base'],
  [EXTRA_GARP, 'garp_extra_if vmac_garp_intvl'],
  [DOWN_TIMER, 'down_timer_adverts'],
  [LINKBEAT, 'linkbeat_use_polling'],
  [missing('the loss of the source address is no fault', 'use a vrrp_script'), 'track_src_ip'],
  [BFD, 'track_bfd'],
  [missing('only auth_pass protects the lease', 'use auth_pass, and TLS'), 'auth_hmac'],
  [missing('peers are reached outside the VRF', 'start okapi vip with ip vrf exec'), 'vrf'],
  [
    missing(
      'the script is not run when a reload removes the instance',
      'use notify, which gets FAULT',
    ),
    'notify_deleted',
  ],
  [
    missing(
      'the script is not run',
      'with @okapi notify retry, notify_master runs again after a conflict',
    ),
    'notify_master_rx_lower_pri',
  ],
  [SYNC_DAEMON, 'lvs_sync_daemon_interface'],
);

const VIRTUAL_SERVER: Block = block(
  'lb_algo lvs_sched lb_kind lvs_method persistence_timeout protocol sorry_server real_server ' +
    'quorum hysteresis quorum_up quorum_down omega ip_family ops flag-1 flag-2 flag-3 sh-port ' +
    'sh-fallback mh-port mh-fallback persistence_engine persistence_granularity ' +
    `inhibit_on_failure smtp_alert virtualhost connect_timeout weight ${CHECK_TIMES}`,
  [DEFAULT, 'hashed'],
  [
    missing('backups check the real servers too, and notify', 'let the servers admit all machines'),
    'ha_suspend',
  ],
  [
    missing('the sorry server is removed when the quorum returns', 'let its clients reconnect'),
    'sorry_server_inhibit',
  ],
  [
    missing('the sorry server is reached as lb_kind says', 'write lvs_method in each real_server'),
    'sorry_server_lvs_method',
  ],
  [SNMP, 'snmp_name'],
);

/**
 * Words of keepalived 2.2 to 2.4 by block. The key is the first word of the block, or empty for the
 * top level. Blocks that contain names or addresses instead of words are absent.
 */
const BLOCKS: ReadonlyMap<string, Block> = new Map([
  ['', TOP_LEVEL],
  ['global_defs', GLOBAL_DEFS],
  ['vrrp_instance', VRRP_INSTANCE],
  ['authentication', block('auth_type auth_pass')],
  [
    'vrrp_sync_group',
    block(
      `group ${TRACK} ${NOTIFY}`,
      [
        missing('weighted checks of the members are not used', 'track them in the group'),
        'global_tracking sync_group_tracking_weight',
      ],
      [BFD, 'track_bfd'],
    ),
  ],
  ['vrrp_script', block('script interval timeout weight rise fall user init_fail')],
  [
    'vrrp_track_process',
    block(
      'process param_match weight quorum quorum_max delay terminate_delay fork_delay full_command',
    ),
  ],
  ['vrrp_track_file', block('file weight init_file')],
  ['virtual_server', VIRTUAL_SERVER],
  [
    'real_server',
    block(
      'weight lvs_method notify_up notify_down inhibit_on_failure smtp_alert virtualhost ' +
        `connect_timeout ${CHECK_TIMES} HTTP_GET SSL_GET TCP_CHECK SMTP_CHECK MISC_CHECK`,
      [
        missing('the server gets any number of connections', 'limit them on the server'),
        'uthreshold lthreshold',
      ],
      [SNMP, 'snmp_name'],
      [
        missing('the check always counts as good', 'use MISC_CHECK'),
        'DNS_CHECK PING_CHECK UDP_CHECK FILE_CHECK BFD_CHECK',
      ],
    ),
  ],
  ['HTTP_GET', HTTP],
  ['SSL_GET', HTTP],
  [
    'url',
    block(
      'path status_code digest virtualhost regex regex_no_match regex_options',
      [
        missing('regex sees the first MiB of the body', 'anchor the expression'),
        'regex_min_offset regex_max_offset',
      ],
      [PROCESS, 'regex_stack'],
      [TLS_CLOSE, 'tls_compliant'],
    ),
  ],
  ['TCP_CHECK', block(CONNECTION, ...CHECK_OMISSIONS)],
  ['SMTP_CHECK', block(`${CONNECTION} helo_name host`, ...CHECK_OMISSIONS)],
  ['host', block('connect_ip connect_port bindto bind_port connect_timeout', ...CHECK_OMISSIONS)],
  [
    'MISC_CHECK',
    block(`${CHECK_TIMES} misc_path misc_timeout misc_dynamic user`, ...CHECK_OMISSIONS),
  ],
]);

/** Blocks of names or addresses. */
const LISTS: ReadonlySet<string> = new Set(
  (
    'notification_email virtual_ipaddress virtual_ipaddress_excluded unicast_peer group ' +
    'track_interface track_script track_process track_file virtual_routes virtual_rules ' +
    'static_ipaddress static_routes static_rules'
  ).split(' '),
);

/**
 * Returns the key of a block in these tables. `track_file` defines a file at the top level, and
 * lists names elsewhere.
 */
export function blockKey(word: string, isTopLevel: boolean): string {
  return word === 'track_file' && isTopLevel ? 'vrrp_track_file' : word;
}

/** Returns the words of a block; undefined if it contains names or addresses, or is unknown. */
export function wordsOf(key: string): ReadonlySet<string> | undefined {
  return BLOCKS.get(key)?.words;
}

/** Returns why a word of a block has no effect; undefined if it has one, or is unknown. */
export function omissionOf(key: string, word: string): Omission | undefined {
  return BLOCKS.get(key)?.omissions.get(word);
}

/** Whether a block follows this word. */
export function needsBlock(word: string): boolean {
  return LISTS.has(word) || (BLOCKS.has(word) && word !== '');
}

/** Returns the block that a word belongs to; undefined if no block has it. */
export function homeOf(word: string): string | undefined {
  for (const [key, { words }] of BLOCKS) if (words.has(word)) return key;
  return undefined;
}

/** Returns the words that get a warning in some block, because something is lost. */
export function unsupportedWords(): ReadonlySet<string> {
  const all = [...BLOCKS.values()].flatMap(({ omissions }) => [...omissions]);
  return new Set(all.flatMap(([word, { kind }]) => (kind === 'missing' ? word : [])));
}
