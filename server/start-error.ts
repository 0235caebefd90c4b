/** A server cannot start. The message has a line for each reason, with its remedy. */
export class StartError extends Error {
  override readonly name: string = 'StartError';
}
