/** Authentication by SASL has failed. The message is for the log, not for the other side. */
export class SaslError extends Error {
  override readonly name: string = 'SaslError';
}
