import type { ErrorCode } from '../../../protocol/error-code.ts';
import type { TxnResult } from '../../../storage/tree/txn-result.ts';
import type { EncodedTxn } from '../../../storage/txn/encoded-txn.ts';
import type { Request } from './request.ts';
import type { RequestObserver } from './request-observer.ts';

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
