/** What the errors of AWS's SDK mean. */

/** An error of the SDK, of the store or of Node.js. */
export type S3Failure = Error & {
  readonly code?: string;
  /** The bucket's region, if another was used. */
  readonly Region?: string;
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: boolean };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
};

/** As named in IAM policies, which have PutObject for a conditional write too. */
export type S3Action =
  | 'GetObject'
  | 'PutObject'
  | 'PutObjectIf'
  | 'DeleteObject'
  | 'ListBucket'
  | 'AbortMultipartUpload';

/** Returns the HTTP status; 0 if there was no reply. */
export function statusOf(failure: S3Failure): number {
  return failure.$metadata?.httpStatusCode ?? 0;
}

/** Whether the request may have taken effect. S3 can report an internal error with status 200. */
export function isOutage(failure: S3Failure): boolean {
  return statusOf(failure) < 300 || statusOf(failure) >= 500;
}

/** Whether another attempt can succeed. 409 is a conditional write that has met another write. */
export function isTransient(failure: S3Failure): boolean {
  return (
    isOutage(failure) ||
    [408, 409, 429].includes(statusOf(failure)) ||
    ['RequestTimeout', 'BadDigest'].includes(failure.name) ||
    failure.$metadata?.clockSkewCorrected === true
  );
}

/** Whether the store does not recognize the credentials, as opposed to denying them an action. */
export function hasInvalidKeys({ name }: S3Failure): boolean {
  return /^(InvalidAccessKeyId|SignatureDoesNotMatch|InvalidToken(Id)?|ExpiredToken)$/.test(name);
}

/** Whether other credentials could succeed. Some stores answer a revoked key with AccessDenied. */
export function isDenied(failure: S3Failure): boolean {
  return hasInvalidKeys(failure) || [401, 403].includes(statusOf(failure));
}

/** Whether the SDK takes its keys from variables, which cannot change in a running process. */
export function usesEnvironmentKeys(): boolean {
  const { AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_PROFILE } = process.env;
  return Boolean(AWS_ACCESS_KEY_ID && AWS_SECRET_ACCESS_KEY && !AWS_PROFILE);
}

/** Returns `<why>; <what to do>`. */
export function explainFailure(failure: S3Failure, action: S3Action, store: string): string {
  const { name, code = '' } = failure;
  const status = statusOf(failure);
  const said = summaryOf(failure);
  const region = failure.Region ?? failure.$response?.headers?.['x-amz-bucket-region'];
  if (name === 'NoSuchBucket') return `${store} has no such bucket; create it, or correct the URL`;
  if (hasInvalidKeys(failure)) {
    const remedy = usesEnvironmentKeys()
      ? 'check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN; new values need a restart'
      : 'check the profile, or the role of the pod or machine';
    return `${store} rejects the credentials (${name}); ${remedy}`;
  }
  if (/Redirect$|^AuthorizationHeaderMalformed|^IllegalLocation|^InvalidRegion/.test(name)) {
    return `${store} expects another region (${name}); set AWS_REGION to ${region ?? "the bucket's"}`;
  }
  if (name === 'RequestTimeTooSkewed') {
    return `the clocks of this machine and of ${store} differ; synchronize them`;
  }
  if (name === 'InvalidObjectState') {
    return 'the object is archived; retrieve it, and remove the lifecycle rule that archives it';
  }
  if (isDenied(failure)) {
    // Without the right to list, S3 answers 403 for an object that does not exist.
    const actions =
      action === 'GetObject' ? 's3:GetObject and s3:ListBucket' : `s3:${action.replace(/If$/, '')}`;
    return (
      `${store} denies access (${said}); check the credentials, and allow them ${actions}, ` +
      "and the bucket's KMS key if it has one"
    );
  }
  if (/CERT|UNABLE_TO_VERIFY/.test(code)) {
    return (
      `the certificate of ${store} is not trusted (${said}); check its names and dates, and ` +
      'set NODE_EXTRA_CA_CERTS to the file of a private CA'
    );
  }
  if (status === 501) {
    return `${store} lacks a feature (${said}); use a store that supports conditional writes`;
  }
  if (status === 400 && action === 'PutObjectIf' && !isTransient(failure)) {
    return (
      `${store} refuses a conditional write (${said}); check the bucket's settings, and that ` +
      'the store supports If-Match and If-None-Match'
    );
  }
  const verdict = isTransient(failure) ? 'is unavailable' : 'refuses the request';
  return `${store} ${verdict} (${said}); check the store, the network and AWS_ENDPOINT_URL`;
}

/** Returns one line. */
export function summaryOf(failure: S3Failure): string {
  const { name, code, message } = failure;
  if (hasTimedOut(failure)) return 'timed out';
  const line = message.split(/\p{Cc}/u)[0]?.replace(/\.$/, '') || (code ?? name);
  const status = statusOf(failure);
  if (status === 0) return line;
  // The SDK uses these names if the reply is not an error of S3, as from a proxy.
  return /^(Error|Unknown|\d+)$/.test(name) ? `HTTP ${status}` : `HTTP ${status}, ${name}: ${line}`;
}

/** The SDK gives the same name to a reset connection, which has a code. */
export function hasTimedOut(failure: S3Failure): boolean {
  return failure.name === 'TimeoutError' && failure.code === undefined;
}
