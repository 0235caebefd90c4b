/** Exit code of the sweeper if a server may still use the directory (EX_TEMPFAIL). */
export const SWEEP_REFUSED = 75;
