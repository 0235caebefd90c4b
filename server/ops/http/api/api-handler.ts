/** What the implementation of a route below `/api/v1/` gets and returns. Types only. */
import type { Id } from '../../../../protocol/generated/data.ts';
import type { ApiAccess } from '../../../../subtree/api/api-types.ts';
import type { ImportFile } from '../../../../subtree/transfer/import-file.ts';

/** Who has sent a request to the API. */
export type Caller = {
  readonly address: string;
  /** Certificate of the connection in DER, which TLS has verified; null if there is none. */
  readonly certificate: Uint8Array | null;
  /** Whether the request or its login has come over TLS. If it is absent, TLS must be assumed. */
  readonly isSecure?: boolean;
  /** The identities of its credentials. The address is one only by a ticket, or `http.ipAcls`. */
  readonly ids: readonly Id[];
  readonly users: readonly string[];
  /** Whether the request has credentials in a header. */
  readonly isLoggedIn: boolean;
  /** Whether the caller is an administrator: has shown the token, or is the super user. */
  readonly isAdmin: boolean;
  /** Which ACL entries count for the present znodes; see `caller-access.ts`. */
  readonly znodeAccess: ApiAccess;
  /** The same for old values. */
  readonly historyAccess: ApiAccess;
  /**
   * The caller's own token or password as an `Authorization` header, for asking another member in
   * its name; null if there is none. A secret: it must reach no log and no reply.
   */
  readonly authorization: string | null;
};

/** A request that has passed its row of `access-table.ts`. */
export type ApiRequest = {
  readonly caller: Caller;
  readonly query: URLSearchParams;
  /** The parsed JSON of a POST request, not validated further; undefined for GET. */
  readonly body: unknown;
  /** The file of `POST import`, whose string in `body` is then empty. */
  readonly file?: ImportFile | undefined;
  /** Aborted when the reply is sent, the connection is closed, or the login of a stream ends. */
  readonly signal: AbortSignal;
};

/**
 * A reply. Both kinds of streams are lines of JSON, which get empty lines during pauses and an
 * `ApiLastLine`. An ApiError before the first line becomes the status of the reply.
 */
export type ApiAnswer =
  | { readonly kind: 'json'; readonly value: object }
  /** An element is one line, an array of lines (fewer writes), or bytes of whole lines. */
  | { readonly kind: 'lines'; readonly lines: AsyncIterable<object> }
  /** An attachment with nothing added; an error cuts the connection. `name` needs no quoting. */
  | { readonly kind: 'file'; readonly name: string; readonly lines: AsyncIterable<Uint8Array> }
  /**
   * Lines without an end of their own, limited in number. The caller is admitted again before each
   * element. The iterator must finish when `signal` is aborted.
   */
  | { readonly kind: 'events'; readonly lines: AsyncIterable<object> };

/** Fails with ApiError. Any other error is logged, and gives the status 500. */
export type ApiHandler = (request: ApiRequest) => ApiAnswer | Promise<ApiAnswer>;

/** Handlers by method and name, as in `GET node` and `POST undo/plan`. Each needs a row. */
export type ApiHandlers = Readonly<Record<`${'GET' | 'POST'} ${string}`, ApiHandler>>;
