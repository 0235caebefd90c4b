/** Replies of the AdminServer in a form in which two servers in the same state are equal. */

/** Fields that depend on time, traffic or files, and not on the state of a server. */
const VOLATILE: ReadonlySet<string> = new Set([
  'auth_failed_count',
  'avg_latency',
  'data_dir_size',
  'datadir_size',
  // The digest contains the times of znodes.
  'digest',
  'established',
  'interest_ops',
  'last_buffer_size',
  'last_cxid',
  'last_latency',
  'last_operation',
  'last_response_time',
  'log_dir_size',
  'logdir_size',
  'max_buffer_size',
  'max_latency',
  'min_buffer_size',
  'min_latency',
  'packets_received',
  'packets_sent',
  'queued_packets',
  'queued_packets_size',
  'remote_socket_address',
  'requests',
  'timestamp',
  'uptime',
  'version',
]);

/**
 * The JVM determines the order of the fields of statistics and addresses, which Jackson finds by
 * reflection. The others are hash tables.
 */
const UNORDERED = /^ {2}"(server_stats|\w+_address|session_id_to_\w+|path_to_session_ids)" : \{$/;

/** Text and status of a reply, and the content type. */
export type Reply = {
  readonly status: number;
  readonly type: string | null;
  readonly text: string;
};

export async function ask(port: number, command: string, init: RequestInit = {}): Promise<Reply> {
  const response = await fetch(`http://127.0.0.1:${port}/commands/${command}`, init);
  const type = response.headers.get('content-type');
  return { status: response.status, type, text: await response.text() };
}

/**
 * Returns the lines of a reply, with the types in place of volatile values, and sorted where the
 * order has no meaning.
 */
export function comparableLines(text: string): readonly string[] {
  const lines = text
    .replace(/(?<="expiry_time_to_session_ids" : )\{[^}]*\}/, sessionsOf)
    // A snapshot is written when a server starts, or after it was synchronized.
    .replace(/"zxid" : "[0-9a-f]+"/, '"zxid" : <text>')
    .split('\n')
    .map((line) => line.replace(/\b\d{15,19}\b/g, ownerOfSession))
    .map((line) => line.replace(/"(\w+)" : ("[^"]*"|-?\d+(\.\d+(E-?\d+)?)?)/g, typeOfVolatile));
  return withSortedFields(lines);
}

function withSortedFields(lines: readonly string[]): readonly string[] {
  const start = lines.findIndex((line) => UNORDERED.test(line));
  if (start < 0) return lines;
  const end = lines.findIndex((line, index) => index > start && /^ {2}\}/.test(line));
  const fields = lines.slice(start + 1, end).map((line) => line.replace(/,$/, ''));
  return [...lines.slice(0, start + 1), ...fields.sort(), ...withSortedFields(lines.slice(end))];
}

/** The times depend on the clock, and expired buckets stay for some time. */
function sessionsOf(buckets: string): string {
  return (buckets.match(/\d{15,}/g) ?? []).map(ownerOfSession).sort().join();
}

/** The first byte of a session's id is that of the server that created it. */
function ownerOfSession(id: string): string {
  return `<session of ${BigInt(id) >> 56n}>`;
}

function typeOfVolatile(field: string, name: string, value: string): string {
  if (!VOLATILE.has(name)) return field;
  const type = value.startsWith('"') ? 'text' : value.includes('.') ? 'double' : 'integer';
  return `"${name}" : <${type}>`;
}

/**
 * Replaces a port or a folder by its name, but not where a longer number, such as the id of a
 * session, contains the port.
 */
export function withName(text: string, value: string, name: string): string {
  const parts = text.split(value);
  return parts.reduce((before, after) =>
    /\w$/.test(before) || /^\w/.test(after) ? before + value + after : before + name + after,
  );
}
