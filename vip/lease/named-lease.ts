import { nameStatePath, requestPath, routerNode } from './lease-paths.ts';
import {
  decodeRecord,
  encodeRecord,
  isRetired,
  newRecord,
  parseObject,
  retiredRecord,
} from './lease-record.ts';
import { NO_REQUEST } from './move-request.ts';
import { decodeNameState, encodeNameState, LAYOUT_VERSION, type NameState } from './name-state.ts';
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
 * `VI_1`, where agents of 0.5.0 hold it, until a second `virtual_router_id` uses that name. From
 * then on, each router id has its *own* node, such as `VI_1@51`. The agent always names the common
 * node.
 *
 * Invariants, which keep a router id from having a holder in each node:
 * - No own node has a record until the common node is retired. No release takes a retired node.
 * - Only a write that the agent is entitled to make retires the common node. The same transaction
 *   puts the record into the own node, and publishes the retirement in the `NameState`.
 *
 * Other router ids ask for the retirement in the `NameState`. The holder keeps its lease.
 */
export class NamedLease implements Ensemble {
  readonly #ensemble: Ensemble;
  readonly #paths: { readonly common: string; readonly own: string; readonly state: string };
  readonly #machine: string;
  readonly #routerId: number;
  readonly #leaseMs: number;
  readonly #onPlace: (path: string) => void;
  readonly #onWriteDue: () => void;
  /** Null until the lease is found. */
  #place: 'common' | 'own' | null = null;
  /** `busy` while a request or the watch of `#prepare` is pending; `ready` to retire the node. */
  #preparation: 'due' | 'busy' | 'ready' = 'due';
  /** Whether this agent has been asked to retire the common node. */
  #isContested = false;
  /** What `#contest` has read; undefined if the node may have changed since. */
  #watchedState: NameState | null | undefined;
  /** The node to create after the last read has reported a missing one; null for the common one. */
  #missing: NewNode | null = null;
  /** Makes the agent read the requests where the lease is now. */
  #followRequests: (() => void) | null = null;

  /** @param onPlace called with the node of the lease when it is found, and when it changes */
  constructor(
    options: {
      readonly path: string;
      readonly routerId: number;
      readonly leaseMs: number;
      readonly machine: string;
      /** Called when the holder's next step needs a renewal of its record. */
      readonly onWriteDue?: () => void;
    },
    ensemble: Ensemble,
    onPlace: (path: string) => void,
  ) {
    const { path, routerId, leaseMs, machine } = options;
    this.#paths = { common: path, own: routerNode(path, routerId), state: nameStatePath(path) };
    this.#machine = machine;
    this.#routerId = routerId;
    this.#leaseMs = leaseMs;
    this.#ensemble = ensemble;
    this.#onPlace = onPlace;
    this.#onWriteDue = options.onWriteDue ?? (() => {});
  }

  /** The nodes that belong to the password of this unit. */
  get ownedPaths(): readonly string[] {
    const { common, own } = this.#paths;
    if (this.#place === 'own') return [own];
    return this.#isContested ? [common, own] : [common];
  }

  read(path: string, onResult: Reader['onResult'], onChanged: () => void): void {
    const reader = { onResult, onChanged };
    if (path !== this.#paths.common) this.#readRequest(reader);
    else if (this.#place === 'own') this.#readOwn(reader, () => this.#readCommon(reader));
    else this.#readCommon(reader);
  }

  create(path: string, data: Uint8Array, onDone: () => void): void {
    if (path !== this.#paths.common) this.#ensemble.create(this.#requestPath, data, onDone);
    else this.#ensemble.create(this.#missing?.path ?? path, this.#missing?.data ?? data, onDone);
  }

  /** @param changes one: a unit without addresses has one lease */
  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    const { common, own, state } = this.#paths;
    const { path, version } = changes[0]!;
    const data = this.#signed(changes[0]!.data);
    if (path !== common)
      this.#ensemble.write([{ path: this.#requestPath, version, data }], onResult);
    else if (version > OWN_VERSIONS / 2) {
      this.#writeOwn([{ path: own, version: version - OWN_VERSIONS, data }], onResult);
    } else if (this.#preparation === 'ready') {
      // If this fails, the next write is a plain renewal.
      this.#preparation = 'due';
      const retired = retiredRecord(decodeRecord(data, this.#leaseMs));
      const published = encodeNameState({
        phase: 'retired',
        routerId: this.#routerId,
        epoch: retired.epoch,
      });
      const retirement = [
        { path: own, version: 0, data },
        { path, version, data: this.#signed(encodeRecord(retired)) },
        { path: state, version: -1, data: published },
      ];
      this.#writeOwn(retirement, onResult);
    } else {
      this.#ensemble.write([{ path, version, data }], (result) => {
        onResult(result);
        if (result.kind === 'written' && this.#preparation === 'due') this.#prepare();
      });
    }
  }

  get #requestPath(): string {
    return requestPath(this.#paths[this.#place ?? 'common']);
  }

  #readCommon(reader: Reader): void {
    const onRead = (result: ReadResult): void => {
      if (result.kind === 'node') this.#onCommon(result, reader);
      else if (result.kind === 'unknown') reader.onResult(result);
      // A record in the own node proves the retirement, also if the common node was deleted.
      else if (result.kind === 'missing')
        this.#readOwn(reader, () => this.#reportMissing(null, reader));
      else this.#readOwn(reader, (own) => this.#onRefused(own, reader));
    };
    this.#ensemble.read(this.#paths.common, onRead, reader.onChanged);
  }

  #onCommon(found: Found, reader: Reader): void {
    const record = decodeRecord(found.data, this.#leaseMs);
    if (isRetired(record)) {
      this.#readOwn(reader, (own) => this.#beginOwn(own, record.epoch, reader));
      return;
    }
    this.#settle('common');
    const isOthers = record.holder !== null && record.holder !== this.#machine;
    if (isOthers && this.#isForeign(found.data)) this.#contest(() => {});
    reader.onResult(found);
  }

  #onRefused(own: ReadResult, reader: Reader): void {
    this.#contest((state) => {
      if (state?.phase === 'retired') this.#beginOwn(own, state.epoch, reader);
      else reader.onResult({ kind: 'refused' });
    });
  }

  /** Reports the record of the own node; calls `onUnused` if the node is missing or empty. */
  #readOwn(reader: Reader, onUnused: (own: ReadResult) => void): void {
    const onRead = (result: ReadResult): void => {
      if (result.kind === 'node' && result.data.length > 0) this.#reportOwn(result, reader);
      else if (result.kind === 'node' || result.kind === 'missing') onUnused(result);
      else reader.onResult(result);
    };
    this.#ensemble.read(this.#paths.own, onRead, reader.onChanged);
  }

  /** @param epoch of the retired node: it is a fencing token, so it continues in each own node */
  #beginOwn(own: ReadResult, epoch: number, reader: Reader): void {
    const data = this.#signed(encodeRecord({ ...newRecord(this.#leaseMs), epoch }));
    if (own.kind === 'node') this.#reportOwn({ ...own, data }, reader);
    else this.#reportMissing({ path: this.#paths.own, data }, reader);
  }

  /** Asks for the retirement, unless the holder has this router id, or has not published any. */
  #contest(onState: (state: NameState | null) => void): void {
    // Each read of an unchanged node would add a watch.
    if (this.#watchedState !== undefined) {
      onState(this.#watchedState);
      return;
    }
    const path = this.#paths.state;
    const forget = (): void => {
      this.#watchedState = undefined;
    };
    const onRead = (result: ReadResult): void => {
      const state = result.kind === 'node' ? decodeNameState(result.data) : null;
      if (result.kind === 'node') {
        this.#watchedState = state;
        if (state?.phase === 'used' && state.routerId !== this.#routerId) {
          const data = encodeNameState({ ...state, phase: 'contested' });
          this.#ensemble.write([{ path, version: result.version, data }], forget);
        }
      }
      onState(state);
    };
    this.#ensemble.read(path, onRead, forget);
  }

  /** Takes the holder's next step: publishes its router id, or watches for a contest. */
  #prepare(): void {
    const path = this.#paths.state;
    const data = encodeNameState({ phase: 'used', routerId: this.#routerId, epoch: 0 });
    const again = (): void => {
      this.#preparation = 'due';
      this.#onWriteDue();
    };
    const onFound = ({ version, data: found }: Found): void => {
      const state = decodeNameState(found);
      if (state === null) return;
      if (state.phase !== 'retired' && state.routerId !== this.#routerId) {
        this.#ensemble.write([{ path, version, data }], again);
      } else if (state.phase !== 'used') this.#prepareOwn(again);
    };
    const onRead = (result: ReadResult): void => {
      if (result.kind === 'node') onFound(result);
      else if (result.kind === 'missing') this.#ensemble.create(path, data, again, 'public');
      else again();
    };
    this.#preparation = 'busy';
    this.#ensemble.read(path, onRead, again);
  }

  /** Creates the empty own node. If another password has it, the lease stays where it is. */
  #prepareOwn(again: () => void): void {
    const { own } = this.#paths;
    const onRead = (result: ReadResult): void => {
      if (result.kind === 'unknown' || result.kind === 'missing') again();
      else if (result.kind === 'node' && result.version === 0) {
        this.#preparation = 'ready';
        this.#onWriteDue();
      }
    };
    this.#isContested = true;
    this.#ensemble.create(own, EMPTY, () => this.#ensemble.read(own, onRead, () => {}));
  }

  #reportOwn(found: Found, { onResult }: Reader): void {
    this.#settle('own');
    onResult({ ...found, version: found.version + OWN_VERSIONS });
  }

  #reportMissing(node: NewNode | null, { onResult }: Reader): void {
    this.#missing = node;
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
      else onResult(this.#isForeign(result.data) ? { ...result, data: NO_REQUEST } : result);
    };
    this.#ensemble.read(this.#requestPath, onRead, onChanged);
  }

  /** @param changes that of the own node comes first */
  #writeOwn(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    this.#ensemble.write(changes, (result) => {
      if (result.kind !== 'written') onResult(result);
      else {
        this.#settle('own');
        onResult({ ...result, versions: [result.versions[0]! + OWN_VERSIONS] });
      }
    });
  }

  #settle(place: 'common' | 'own'): void {
    if (place === this.#place) return;
    this.#place = place;
    this.#onPlace(this.#paths[place]);
    this.#followRequests?.();
  }

  /** Adds the layout and the router id. */
  #signed(data: Uint8Array): Uint8Array {
    return Buffer.from(
      JSON.stringify({ ...parseObject(data), version: LAYOUT_VERSION, routerId: this.#routerId }),
    );
  }

  #isForeign(data: Uint8Array): boolean {
    return (parseObject(data)?.['routerId'] ?? this.#routerId) !== this.#routerId;
  }
}
