/** A zxid is too high for a fencing token. Its `name` is that of a `RangeError`. */
export class TokenRangeError extends RangeError {
  constructor(epoch: number) {
    super(
      `no fencing token: the ensemble's epoch ${epoch} exceeds 21 bits, as after eleven restores; copy the znodes to a new ensemble with okapi cp, and reset the tokens that your resources have stored`,
    );
  }
}
