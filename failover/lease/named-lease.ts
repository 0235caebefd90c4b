import { markerPath, requestPath, routerNode } from './lease-paths.ts';
import {
  decodeRecord,
  encodeRecord,
  isRetired,
  newRecord,
  parseObject,
  retiredRecord,
} from './lease-record.ts';
import { NO_REQUEST } from './move-request.ts';
import type { Ensemble, NodeChange, ReadResult, WriteResult } from './ports.ts';

type Found = Extract<ReadResult, { kind: 'node' }>;
type NewNode = Omit<NodeChange, 'version'>;
type Reader = { readonly onResult: (result: ReadResult) => void; readonly onChanged: () => void };

/**
 * Added to the versions of the own node. Versions have 32 bits, so the version of a write says in
 * which node the record was judged.
 */
const OWN_VERSIONS = 2 ** 33;

const EMPTY = new Uint8Array();

/**
 * The ensemble as the agent of a unit without addresses sees it. The lease is in the *common* node
 * `VI_1`, the only one that earlier releases know, until a second `virtual_router_id` uses that
 * name. From then on, each router id has its *own* node, such as `VI_1@51`. The agent always names
 * the common node.
 *
 * Invariants, which keep a router id from having a holder in each node:
 * - Only a write that the agent is entitled to make retires the common node. The same transaction
 *   puts the record into the own node. No release ever takes a retired node.
 * - The own node is empty until the common node is retired, or belongs to another password.
 * - An agent creates its empty own node before the marker `requests/VI_1@`. So a machine that is
 *   refused by the common node, finds the marker, and has no own node, has another router id.
 */
export class NamedLease implements Ensemble {
  readonly #ensemble: Ensemble;
  readonly #paths: { readonly common: string; readonly own: string; readonly marker: string };
  readonly #routerId: number;
  readonly #leaseMs: number;
  readonly #onPlace: (path: string) => void;
  /** Null until the lease is found. */
  #place: 'common' | 'own' | null = null;
  /** Whether the own node was read as empty, and so has version 0. A watch resets it. */
  #isOwnEmpty = false;
  /** `onChanged` of the agent's last read of the common node. */
  #onOwnChanged: () => void = () => {};
  /** Whether another router id uses the common node. */
  #isContested = false;
  #needsMarker = true;
  /** The node to create after the last read has reported a missing one; null for the common one. */
  #missing: NewNode | null = null;
  /** Makes the agent read the requests where the lease is now. */
  #followRequests: (() => void) | null = null;

  /** @param onPlace called with the node of the lease when it is found, and when it changes */
  constructor(
    options: { readonly path: string; readonly routerId: number; readonly leaseMs: number },
    ensemble: Ensemble,
    onPlace: (path: string) => void,
  ) {
    const { path, routerId, leaseMs } = options;
    this.#paths = { common: path, own: routerNode(path, routerId), marker: markerPath(path) };
    this.#routerId = routerId;
    this.#leaseMs = leaseMs;
    this.#ensemble = ensemble;
    this.#onPlace = onPlace;
  }

  /** The nodes that belong to the password of this unit. */
  get ownedPaths(): readonly string[] {
    const { common, own } = this.#paths;
    return this.#place === 'own' ? [own] : [common, own];
  }

  read(path: string, onResult: Reader['onResult'], onChanged: () => void): void {
    const reader = { onResult, onChanged };
    if (path !== this.#paths.common) this.#readRequest(reader);
    else if (this.#isOwnEmpty) this.#readCommon(reader);
    else this.#readOwn(reader);
  }

  create(path: string, data: Uint8Array, onDone: () => void): void {
    if (path !== this.#paths.common) this.#ensemble.create(this.#requestPath, data, onDone);
    else this.#ensemble.create(this.#missing?.path ?? path, this.#missing?.data ?? data, onDone);
  }

  /** @param changes one: a unit without addresses has one lease */
  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    const { common, own } = this.#paths;
    const { path, version, data } = changes[0]!;
    if (path !== common) this.#post(data, onResult);
    else if (version > OWN_VERSIONS / 2) {
      this.#writeOwn([{ path: own, version: version - OWN_VERSIONS, data }], onResult);
    } else if (this.#isContested) {
      const retired = encodeRecord(retiredRecord(decodeRecord(data, this.#leaseMs)));
      // An empty node has never been written.
      const moved = { path: own, version: 0, data };
      this.#writeOwn([moved, { path, version, data: retired }], onResult);
    } else {
      this.#ensemble.write([{ path, version, data: this.#signed(data) }], onResult);
      this.#mark();
    }
  }

  get #requestPath(): string {
    return requestPath(this.#paths[this.#place ?? 'common']);
  }

  #readOwn(reader: Reader): void {
    let wasEmpty = false;
    const onRead = (result: ReadResult): void => {
      if (result.kind === 'missing') this.#readWithoutOwn(reader);
      else if (result.kind !== 'node') reader.onResult(result);
      else if (result.data.length > 0) this.#reportOwn(result, reader);
      else {
        wasEmpty = true;
        this.#isOwnEmpty = true;
        this.#readCommon(reader);
      }
    };
    this.#ensemble.read(this.#paths.own, onRead, () => {
      // The watch on an empty node serves all later reads of the common one.
      const onChanged = wasEmpty ? this.#onOwnChanged : reader.onChanged;
      this.#isOwnEmpty = false;
      onChanged();
    });
  }

  /** Finds out which node must be created. */
  #readWithoutOwn(reader: Reader): void {
    const { common, own, marker } = this.#paths;
    const onMarker = ({ kind }: ReadResult): void => {
      if (kind === 'unknown') reader.onResult({ kind });
      // Only earlier releases use the common node, and they may have this router id.
      else if (kind === 'missing') reader.onResult({ kind: 'refused' });
      else this.#reportMissing({ path: own, data: encodeRecord(newRecord(this.#leaseMs)) }, reader);
    };
    const onCommon = ({ kind }: ReadResult): void => {
      if (kind === 'unknown') reader.onResult({ kind });
      else if (kind === 'refused') this.#ensemble.read(marker, onMarker, () => {});
      else this.#reportMissing(kind === 'node' ? { path: own, data: EMPTY } : null, reader);
    };
    this.#ensemble.read(common, onCommon, () => {});
  }

  #readCommon(reader: Reader): void {
    this.#onOwnChanged = reader.onChanged;
    const onRead = (result: ReadResult): void => {
      if (result.kind === 'missing') this.#reportMissing(null, reader);
      else if (result.kind === 'node') this.#onCommon(result, reader);
      else reader.onResult(result);
    };
    this.#ensemble.read(this.#paths.common, onRead, reader.onChanged);
  }

  #onCommon(found: Found, reader: Reader): void {
    const record = decodeRecord(found.data, this.#leaseMs);
    this.#mark();
    if (isRetired(record)) {
      // The epoch is a fencing token, so it continues in each own node.
      const data = encodeRecord({ ...newRecord(this.#leaseMs), epoch: record.epoch });
      this.#reportOwn({ kind: 'node', version: 0, data }, reader);
      return;
    }
    this.#settle('common');
    if (record.holder !== null && this.#isForeign(found.data)) {
      this.#isContested = true;
      // The holder learns of this router id, and retires the node with its next renewal.
      this.#post(NO_REQUEST, () => {});
    }
    reader.onResult(found);
  }

  #reportOwn(found: Found, { onResult }: Reader): void {
    this.#settle('own');
    onResult({ ...found, version: found.version + OWN_VERSIONS });
  }

  #reportMissing(node: NewNode | null, { onResult }: Reader): void {
    this.#missing = node;
    this.#needsMarker = true;
    onResult({ kind: 'missing' });
  }

  #readRequest(reader: Reader): void {
    const place = this.#place;
    const { onResult, onChanged } = reader;
    // A read in the wrong place would make an old request in the right one look new.
    this.#followRequests = place === null ? () => this.#readRequest(reader) : onChanged;
    if (place === null) return;
    const onRead = (result: ReadResult): void => {
      if (result.kind !== 'node') onResult(result);
      else if (place === 'own') onResult({ ...result, version: result.version + OWN_VERSIONS });
      else if (!this.#isForeign(result.data)) onResult(result);
      else {
        this.#isContested = true;
        onResult({ ...result, data: NO_REQUEST });
      }
    };
    this.#ensemble.read(this.#requestPath, onRead, onChanged);
  }

  /** @param changes that of the own node comes first */
  #writeOwn(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    this.#ensemble.write(changes, (result) => {
      // Also without a reply, the write may have been executed.
      this.#isOwnEmpty = false;
      if (result.kind !== 'written') onResult(result);
      else {
        this.#settle('own');
        onResult({ ...result, versions: [result.versions[0]! + OWN_VERSIONS] });
      }
    });
  }

  #post(request: Uint8Array, onResult: (result: WriteResult) => void): void {
    const change = { path: this.#requestPath, version: -1, data: this.#signed(request) };
    this.#ensemble.write([change], onResult);
  }

  #settle(place: 'common' | 'own'): void {
    if (place === this.#place) return;
    this.#place = place;
    this.#onPlace(this.#paths[place]);
    this.#followRequests?.();
  }

  /** Creates the marker, unless a read has found it. */
  #mark(): void {
    if (!this.#needsMarker) return;
    this.#needsMarker = false;
    const { marker } = this.#paths;
    const again = (): void => {
      this.#needsMarker = true;
    };
    const onRead = ({ kind }: ReadResult): void => {
      if (kind === 'missing') this.#ensemble.create(marker, EMPTY, again);
      else if (kind === 'unknown') again();
    };
    this.#ensemble.read(marker, onRead, () => {});
  }

  /** Adds the router id to a record or a request. Earlier releases neither read nor copy it. */
  #signed(data: Uint8Array): Uint8Array {
    return Buffer.from(JSON.stringify({ ...parseObject(data), routerId: this.#routerId }));
  }

  #isForeign(data: Uint8Array): boolean {
    return (parseObject(data)?.['routerId'] ?? this.#routerId) !== this.#routerId;
  }
}
