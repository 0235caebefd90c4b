/** The kinds of access that a route can have. `http/access-table.ts` applies them. */

/**
 * Kind of the port on which a request arrives. A TLS connection to a client port with
 * `client.portUnification` is `secureClient`.
 */
export type HttpListenerKind = 'client' | 'secureClient' | 'admin' | 'metrics';

/**
 * What a request needs. The *word* is the four-letter word of the route, which
 * `4lw.commands.whitelist` must allow. *Admin* credentials are the admin token, or the password or
 * certificate of the super user.
 */
export type Need =
  | 'nothing'
  | 'word'
  | 'word or admin'
  /**
   * The word, from a caller that could send it, as the ticket of a ZooKeeper connection proves;
   * `http.anonymous` waives the ticket. Admin credentials need neither.
   */
  | 'word and ticket, or admin'
  /** Nothing with `admin.enableServer=true`, without which Apache's port is closed. */
  | 'enabled or admin'
  | 'admin'
  /** An identity with all permissions on `/`, unless that ACL is open; or admin credentials. */
  | 'root ACL'
  /** Required authentication, and the ACL entries that count (`caller-access.ts`). */
  | 'ACLs'
  /** The same, with the ticket of a ZooKeeper connection: only a client can send the request. */
  | 'ticket'
  /** The port does not have the route. */
  | 'absent';

/** What the routes of one kind need on each port. */
export type Access = Readonly<Record<HttpListenerKind, Need>> & {
  /** Whether the routes are those of Apache's AdminServer, which the keys `admin.*` govern. */
  readonly isAdminServer: boolean;
  /** Whether the routes show only status information, and so answer under any host name. */
  readonly isStatus: boolean;
};

// Columns: both client ports, the port of the AdminServer, the port of the metrics.
export const PUBLIC = status(own('nothing', 'nothing', 'nothing'));
export const INDEX = status(own('nothing', 'nothing', 'absent'));
export const VITALS = status(own('nothing', 'absent', 'absent'));
export const MONITORING = status(own('word or admin', 'nothing', 'nothing'));
export const OPERATOR = own('admin', 'admin', 'admin');
export const MAINTENANCE = own('admin', 'admin', 'absent');
/** The other ports can be open to more than the clients, and lack their TLS. */
export const AS_CLIENT = own('ACLs', 'absent', 'absent');
export const OF_SESSION = own('ticket', 'absent', 'absent');
export const CONSOLE = own('nothing', 'absent', 'absent');
export const OF_MEMBERS = own('word or admin', 'absent', 'absent');
export const OF_CLIENTS = own('word and ticket, or admin', 'absent', 'absent');
export const ADMINISTRATOR = own('admin', 'absent', 'absent');
export const LIST = status(adminServer('nothing', 'nothing'));
export const STATUS = status(adminServer('word', 'nothing'));
/** Commands that show clients, znodes, or details of the machine. */
export const DETAILS = adminServer('word and ticket, or admin', 'enabled or admin');
/** Resets, which a foreign page could send, and commands that show more than their word. */
export const BEYOND_WORD = adminServer('admin', 'enabled or admin');
/** On a new server every client can set the ACL of `/`, so it proves nothing on a client port. */
export const ALL_DATA = adminServer('admin', 'root ACL');

function own(client: Need, admin: Need, metrics: Need): Access {
  return { client, secureClient: client, admin, metrics, isAdminServer: false, isStatus: false };
}

function status(access: Access): Access {
  return { ...access, isStatus: true };
}

function adminServer(client: Need, admin: Need): Access {
  return { ...own(client, admin, 'absent'), isAdminServer: true };
}
