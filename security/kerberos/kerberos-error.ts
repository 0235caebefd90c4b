/** Bytes are no valid message, key or keytab of Kerberos. The message is for the log. */
export class KerberosError extends Error {
  override readonly name: string = 'KerberosError';
}
