/** Credentials that change while a job runs. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { S3Bucket } from '../../../../backup/io/s3-bucket.ts';
import { needsPosix } from '../../../support/platform.ts';
import { type S3Settings, s3Settings, useS3Settings } from '../../../support/s3-settings.ts';
import { makeFolder } from '../../../support/temp-dir.ts';

/** The content of a file that leads to an access key, and the variables that name the file. */
type Source = { content(key: string): string; settings(file: string): S3Settings };

const NO_KEYS = { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' };
const REJECTED = { code: 'UNAVAILABLE', message: /rejects the credentials .*; check the profile/ };
const keyLines = (key: string) => `aws_access_key_id=${key}\naws_secret_access_key=s\n`;
const FILE: Source = {
  content: (key) => `[default]\n${keyLines(key)}`,
  settings: (file) => ({ ...NO_KEYS, AWS_SHARED_CREDENTIALS_FILE: file }),
};
const ENVIRONMENT: Source = { content: () => '', settings: () => ({ AWS_ACCESS_KEY_ID: 'old' }) };
const SOURCES: Readonly<Record<string, Source>> = {
  'credentials file': FILE,
  profile: {
    content: (key) => `[profile p]\n${keyLines(key)}`,
    settings: (file) => ({ ...NO_KEYS, AWS_CONFIG_FILE: file, AWS_PROFILE: 'p' }),
  },
  credential_process: {
    content: (AccessKeyId) => JSON.stringify({ Version: 1, AccessKeyId, SecretAccessKey: 's' }),
    settings: (file) => {
      writeFileSync(`${file}.config`, `[default]\ncredential_process=cat "${file}"\n`);
      return { ...NO_KEYS, AWS_CONFIG_FILE: `${file}.config` };
    },
  },
  'web identity': {
    content: (key) => key,
    settings: (file) => ({
      ...NO_KEYS,
      AWS_WEB_IDENTITY_TOKEN_FILE: file,
      AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backup',
    }),
  },
};

/** Starts a store that accepts one key, at first `old`. Its STS issues the token as the key. */
async function setUp(
  t: TestContext,
  source: Source,
  { content = source.content('old'), rejectedMs = 0 } = {},
) {
  const store = { key: 'old', status: 403, code: 'InvalidAccessKeyId', seen: [] as string[] };
  const server = createServer(async (request, response) => {
    const token = new URLSearchParams(await text(request)).get('WebIdentityToken');
    if (token !== null) {
      response.end(`<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult>
        <Credentials><AccessKeyId>${token}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
        <SessionToken>hidden</SessionToken><Expiration>2100-01-01T00:00:00Z</Expiration>
        </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`);
      return;
    }
    const key = /Credential=(\w*)/.exec(request.headers.authorization!)![1]!;
    store.seen.push(key);
    if (key === store.key) response.setHeader('ETag', '"1"').end();
    else response.writeHead(store.status).end(`<Error><Code>${store.code}</Code></Error>`);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const file = `${makeFolder('aws')}/file`;
  writeFileSync(file, content);
  const { port } = server.address() as AddressInfo;
  t.after(useS3Settings({ ...s3Settings(port), ...source.settings(file) }));
  const place = { url: 's3://bucket/prod', bucket: 'bucket', prefix: 'prod/' };
  const limits = { stallMs: 600_000, attemptMs: 600_000, retryMs: [], rejectedMs };
  const bucket = await S3Bucket.open(place, limits);
  return { store, read: () => bucket.get('a'), write: (it: string) => writeFileSync(file, it) };
}

function setInPod(t: TestContext, { isInPod }: { readonly isInPod: boolean }): void {
  const original = process.env['KUBERNETES_SERVICE_HOST'] ?? '';
  process.env['KUBERNETES_SERVICE_HOST'] = isInPod ? '127.0.0.1' : '';
  t.after(() => Object.assign(process.env, { KUBERNETES_SERVICE_HOST: original }));
}

for (const [name, source] of Object.entries(SOURCES)) {
  const skip = name === 'credential_process' && needsPosix('cat');
  test(`no request fails when the keys of a ${name} are rotated`, { skip }, async (t) => {
    const { store, read, write } = await setUp(t, source);
    await read();
    for (const [key, status, code] of [
      ['second', 403, 'InvalidAccessKeyId'],
      ['third', 400, 'ExpiredToken'],
      ['fourth', 403, 'AccessDenied'],
    ] as const) {
      write(source.content(key));
      Object.assign(store, { key, status, code });
      for (const _ of [1, 2]) await read();
    }
    assert.equal(store.seen.length, 1 + 3 * 3);
  });
}

test('an empty or half-written file is read again, also in a pod', async (t) => {
  setInPod(t, { isInPod: true });
  const { store, read, write } = await setUp(t, FILE, { content: '' });
  await assert.rejects(read(), { code: 'UNAVAILABLE', message: /no credentials/ });
  write(FILE.content('old'));
  await read();
  store.key = 'new';
  for (const content of ['', '[default]\naws_access_key_id=n', FILE.content('ne')]) {
    write(content);
    await assert.rejects(read(), REJECTED);
  }
  write(FILE.content('new'));
  await read();
});

test('keys that were rejected briefly are kept while their file is empty', async (t) => {
  const { store, read, write } = await setUp(t, FILE);
  await read();
  write('');
  store.key = 'none';
  await assert.rejects(read(), REJECTED);
  store.key = 'old';
  await read();
});

for (const [isInPod, code] of [
  [true, 'UNUSABLE'],
  [false, 'UNAVAILABLE'],
] as const) {
  test(`keys in variables that stay rejected are ${code} ${isInPod ? 'in' : 'outside'} a pod`, async (t) => {
    setInPod(t, { isInPod });
    const { store, read } = await setUp(t, ENVIRONMENT, { rejectedMs: 60_000 });
    let nowMs = 0;
    t.mock.method(performance, 'now', () => nowMs);
    const message = /check AWS_ACCESS_KEY_ID.*; new values need a restart$/;
    for (const _ of [1, 2]) {
      store.key = 'old';
      await read();
      store.key = 'new';
      await assert.rejects(read(), { code: 'UNAVAILABLE', message });
      nowMs += 59_999;
      await assert.rejects(read(), { code: 'UNAVAILABLE', message });
    }
    nowMs += 1;
    await assert.rejects(read(), { code, message });
    store.code = 'AccessDenied';
    await assert.rejects(read(), { code: 'UNAVAILABLE' });
  });
}
