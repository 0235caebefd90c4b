/** A bucket, and the prefix of a backup in it. */
export type BucketUrl = {
  /** Without a final slash. */
  readonly url: string;
  readonly bucket: string;
  /** Empty, or with a final slash. */
  readonly prefix: string;
};

/**
 * Parses `s3://bucket[/prefix]`. As in AWS's tools, the prefix is not percent-decoded. Returns the
 * reason and the remedy if the URL is invalid; they do not quote it, because it may have a secret.
 */
export function parseBucketUrl(text: string): BucketUrl | string {
  const form = 'write s3://bucket/prefix';
  if (!/^s3:\/\//i.test(text)) return `it does not begin with s3://; ${form}`;
  const [bucket = '', ...names] = text.slice('s3://'.length).split('/');
  while (names.at(-1) === '') names.pop();
  if (/[:@]/.test(bucket) || text.includes('?')) {
    return (
      `it has credentials, a port or options; ${form}, and set AWS_ENDPOINT_URL, AWS_REGION, ` +
      'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
    );
  }
  if (!/^[a-z0-9][\w.-]*$/i.test(bucket)) return `the bucket's name is missing or invalid; ${form}`;
  // Stores and proxies differ in how they normalize these.
  if (names.some((name) => /^\.{0,2}$|[\\\p{Cc}]/u.test(name))) {
    return `its prefix has "//", "/./", "/../", a backslash or a control character; ${form}`;
  }
  const prefix = names.map((name) => `${name}/`).join('');
  return { url: `s3://${[bucket, ...names].join('/')}`, bucket, prefix };
}
