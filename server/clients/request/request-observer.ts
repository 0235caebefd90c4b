import type { ErrorCode } from '../../../protocol/error-code.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { Request } from './request.ts';

/**
 * Receives what happens to requests, for logs and reports about clients. Must not throw, and must
 * not change anything that a client can see.
 */
export interface RequestObserver {
  /**
   * Called after a committed transaction was applied, before its reply is sent. `request` is null
   * if no request of this server has resulted in it.
   */
  onApplied(txn: EncodedTxn, result: TxnResult, request: Request | null): void;
  /** Called when a request is answered with an error code instead of being executed. */
  onRefused(request: Request, err: ErrorCode): void;
  /**
   * Called when the connection of a pending request was closed. A learner does not pass the request
   * to `onApplied` then.
   */
  onAbandoned(request: Request): void;
  /** Called when further transactions may never be committed, because there is no leader. */
  onTentative?(): void;
  /** Called when those are committed, or when this server no longer learns whether they are. */
  onDecided?(outcome: 'committed' | 'unknown'): void;
}

/** Passes each event to several observers, in their order. */
export class RequestObservers implements RequestObserver {
  readonly #observers: readonly RequestObserver[];

  constructor(observers: readonly RequestObserver[]) {
    this.#observers = observers;
  }

  onApplied(txn: EncodedTxn, result: TxnResult, request: Request | null): void {
    for (const observer of this.#observers) observer.onApplied(txn, result, request);
  }

  onRefused(request: Request, err: ErrorCode): void {
    for (const observer of this.#observers) observer.onRefused(request, err);
  }

  onAbandoned(request: Request): void {
    for (const observer of this.#observers) observer.onAbandoned(request);
  }

  onTentative(): void {
    for (const observer of this.#observers) observer.onTentative?.();
  }

  onDecided(outcome: 'committed' | 'unknown'): void {
    for (const observer of this.#observers) observer.onDecided?.(outcome);
  }
}
