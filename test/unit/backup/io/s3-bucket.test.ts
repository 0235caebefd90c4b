/** Replies and faults that a real store does not produce on demand. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { PART_BYTES, S3Bucket } from '../../../../backup/io/s3-bucket.ts';
import type { S3Limits } from '../../../../backup/io/s3-connection.ts';
import { openBucket } from '../../../../cli/files/io/open-bucket.ts';
import { type S3Settings, s3Settings, useS3Settings } from '../../../support/s3-settings.ts';
import { makeFolder } from '../../../support/temp-dir.ts';
import { chunksOf, keysOf } from '../bucket-conformance.ts';

type Reply = (response: ServerResponse) => void;
type Setup = Partial<S3Limits> & { readonly settings?: (port: number) => S3Settings };

const BYTES = Buffer.from('abc');
const NO_KEYS = { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' };
const ok =
  (body = ''): Reply =>
  (it) =>
    it.setHeader('ETag', '"1"').end(body);
const error =
  (status: number, code: string, rest = '<Message>No.</Message>'): Reply =>
  (it) =>
    it.writeHead(status).end(`<Error><Code>${code}</Code>${rest}</Error>`);
const page =
  (status: number): Reply =>
  (it) =>
    it.writeHead(status).end('<html><p>Hi</p></html>');
const half =
  (status: number): Reply =>
  (it) =>
    it.writeHead(status, { ETag: '"1"', 'Content-Length': 3 }).write('a');
const reset: Reply = (it) => it.destroy();
const unavailable = (message: RegExp) => ({ code: 'UNAVAILABLE', message });

/** The last reply repeats. */
async function scripted(t: TestContext, replies: readonly Reply[], setup: Setup = {}) {
  const requests: (IncomingMessage & { body: Buffer })[] = [];
  const server = createServer(async (request, response) => {
    const count = requests.push(Object.assign(request, { body: await buffer(request) }));
    replies[Math.min(count, replies.length) - 1]!(response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  t.after(useS3Settings({ ...s3Settings(port), ...setup.settings?.(port) }));
  const place = { url: 's3://bucket/prod', bucket: 'bucket', prefix: 'prod/' };
  const limits = {
    stallMs: 600_000,
    attemptMs: 600_000,
    retryMs: [0, 0],
    rejectedMs: 600_000,
    ...setup,
  };
  return { bucket: await S3Bucket.open(place, limits), requests };
}

const FAILURES: readonly (readonly [Reply, attempts: number, RegExp])[] = [
  [error(404, 'NoSuchBucket'), 1, /^cannot read s3:..bucket.prod.a: http.* no such bucket; create/],
  [error(403, 'SignatureDoesNotMatch'), 1, /rejects the credentials .*; check AWS_ACCESS_KEY_ID/],
  [error(403, 'AccessDenied'), 1, /denies access .* s3:GetObject and s3:ListBucket/],
  [error(400, 'AuthorizationHeaderMalformed', '<Region>eu-1</Region>'), 1, /AWS_REGION to eu-1/],
  [
    (it) => error(301, 'PermanentRedirect')(it.setHeader('x-amz-bucket-region', 'eu-2')),
    1,
    /AWS_REGION to eu-2/,
  ],
  [error(403, 'InvalidObjectState'), 1, /is archived/],
  [error(503, 'SlowDown'), 3, /is unavailable \(HTTP 503, SlowDown: No\)/],
  [page(404), 1, /refuses the request \(HTTP 404/],
  [page(502), 3, /is unavailable \(HTTP 502\)/],
  [reset, 3, /is unavailable/],
];
for (const [reply, attempts, message] of FAILURES) {
  test(`a read fails with ${message}`, async (t) => {
    const { bucket, requests } = await scripted(t, [reply]);
    await assert.rejects(bucket.get('a'), unavailable(message));
    assert.equal(requests.length, attempts);
  });
}

test('a web server that accepts everything is not taken for a store', async (t) => {
  const { bucket } = await scripted(t, [page(200)]);
  await assert.rejects(bucket.get('a'), unavailable(/no ETag/));
  await assert.rejects(bucket.getRange('a', 1, 100), unavailable(/ignores the Range/));
  await assert.rejects(bucket.put('a', chunksOf(BYTES)), unavailable(/no ETag/));
  await assert.rejects(bucket.putIf('a', BYTES, null), unavailable(/no ETag/));
  await assert.rejects(keysOf(bucket), unavailable(/^cannot list/));
});

const STALLS = { 'before its reply': () => {}, 'in a body': half(200), 'in an error': half(500) };
for (const [where, reply] of Object.entries(STALLS)) {
  for (const limit of ['stallMs', 'attemptMs']) {
    test(`${limit} ends the connection to a store that stalls ${where}`, async (t) => {
      const { bucket, requests } = await scripted(t, [reply], { [limit]: 50 });
      await assert.rejects(bucket.get('a'), unavailable(/timed out/));
      for (const { socket } of requests) {
        if (!socket.closed) await new Promise((resolve) => socket.on('close', resolve));
      }
    });
  }
}

test('a body that is cut short is read again', async (t) => {
  const cut: Reply = (it) =>
    it.writeHead(200, { ETag: '"1"', 'Content-Length': 3 }).write('a', () => it.destroy());
  const { bucket } = await scripted(t, [cut, ok('abc')]);
  assert.deepEqual((await bucket.get('a'))?.bytes, BYTES);
});

test('a conditional write returns null only if it has certainly not taken effect', async (t) => {
  const write = async (...replies: Reply[]) =>
    (await scripted(t, replies)).bucket.putIf('a', BYTES, '"0"');
  const conflict = error(409, 'ConditionalRequestConflict');
  const failed = error(412, 'PreconditionFailed');
  assert.equal(await write(error(404, 'NoSuchKey')), null);
  assert.equal(await write(conflict, failed), null);
  assert.equal(await write(conflict, reset, ok()), '"1"');
  assert.equal(await write(reset, failed, ok('abc')), '"1"');
  const overwritten = [page(504), failed, ok('other'), failed, ok('other')];
  for (const replies of [[conflict], overwritten, [page(404)]]) {
    await assert.rejects(write(...replies), unavailable(/^cannot write/));
  }
});

for (const [reply, message] of [
  [error(400, 'InvalidArgument'), /refuses a conditional write .*; check .* supports If-Match/],
  [error(501, 'NotImplemented'), /lacks a feature .*; use a store that supports conditional/],
  [error(403, 'AccessDenied'), /allow them s3:PutObject,/],
] as const) {
  test(`a conditional write fails with ${message}`, async (t) => {
    const { bucket } = await scripted(t, [reply]);
    await assert.rejects(bucket.putIf('a', BYTES, '"0"'), unavailable(message));
  });
}

test('all content has its MD5, and an upload whose completion fails is aborted', async (t) => {
  const begun = ok('<Result><UploadId>u</UploadId></Result>');
  const replies = [ok(), ok(), begun, reset, ok(), ok(), error(200, 'InternalError')];
  const { bucket, requests } = await scripted(t, replies);
  await bucket.putIf('a', BYTES, null);
  await bucket.put('a', chunksOf(BYTES));
  const large = chunksOf(Buffer.alloc(PART_BYTES + 1, 'abc'));
  await assert.rejects(bucket.put('a', large), unavailable(/^cannot write .*InternalError/));
  const puts = requests.filter(({ method }) => method === 'PUT');
  assert.deepEqual(
    puts.map(({ body }) => body.length),
    [3, 3, PART_BYTES, PART_BYTES, 1],
  );
  for (const { headers, body } of puts) {
    assert.equal(headers['content-md5'], createHash('md5').update(body).digest('base64'));
    assert.doesNotMatch(Object.keys(headers).join(), /checksum/);
  }
  assert.match(`${requests.at(-1)?.method} ${requests.at(-1)?.url}`, /^DELETE .*uploadId=u/);
});

test('a profile gives keys, region and endpoint; a host name gets path style', async (t) => {
  const file = `${makeFolder('aws')}/config`;
  const settings = (port: number) => {
    const lines = ['[profile p]', 'aws_access_key_id=mine', 'aws_secret_access_key=s'];
    writeFileSync(
      file,
      [...lines, 'region=eu-1', `endpoint_url=http://localhost:${port}`].join('\n'),
    );
    return { ...NO_KEYS, AWS_ENDPOINT_URL: '', AWS_PROFILE: 'p', AWS_CONFIG_FILE: file };
  };
  const { bucket, requests } = await scripted(t, [ok()], { settings });
  await bucket.get('a');
  assert.match(requests[0]!.url!, /^\/bucket\/prod\/a\b/);
  assert.match(requests[0]!.headers.authorization!, /Credential=mine\/\d+\/eu-1\//);
});

test('a web identity is exchanged for keys, whose token no error shows', async (t) => {
  const file = `${makeFolder('aws')}/token`;
  writeFileSync(file, 'identity');
  const role = 'arn:aws:iam::123456789012:role/backup';
  const settings = () => ({ ...NO_KEYS, AWS_WEB_IDENTITY_TOKEN_FILE: file, AWS_ROLE_ARN: role });
  const keys = ok(`<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
    <AccessKeyId>lent</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
    <SessionToken>hidden</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>
    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`);
  const quoting = error(400, 'InvalidArgument', '<Message>bad hidden</Message>');
  const { bucket, requests } = await scripted(t, [keys, quoting], { settings });
  await assert.rejects(bucket.get('a'), unavailable(/bad \*\*\*\)/));
  assert.match(requests[1]!.headers.authorization!, /Credential=lent\/\d+\/us-east-1\//);
});

test('without credentials nothing is sent', async (t) => {
  const { bucket, requests } = await scripted(t, [ok()], { settings: () => NO_KEYS });
  await assert.rejects(bucket.get('a'), unavailable(/no credentials .*; set AWS_ACCESS_KEY_ID/));
  assert.equal(requests.length, 0);
});

test('an invalid URL or endpoint is an error of the invocation', async (t) => {
  t.after(useS3Settings({ ...s3Settings(0), AWS_ENDPOINT_URL_S3: 'localhost:0' }));
  await assert.rejects(openBucket('s3://'), {
    name: 'InvocationError',
    message: /name is missing/,
  });
  await assert.rejects(openBucket('s3://b'), {
    name: 'InvocationError',
    message: /not an HTTP URL/,
  });
});
