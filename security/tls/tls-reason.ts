/** Returns the reason of an error. The messages of OpenSSL also contain places in its source. */
export function tlsReason(error: Error): string {
  return (error as { readonly reason?: string }).reason ?? error.message;
}
