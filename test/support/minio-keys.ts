import assert from 'node:assert/strict';
import type { ObjectStore } from './object-store.ts';
import type { S3Settings } from './s3-settings.ts';

/** Returns the variables of keys that may only list and read. MinIO's STS issues them. */
export async function readOnlyKeys({ client, port }: ObjectStore): Promise<S3Settings> {
  const statement = {
    Effect: 'Allow',
    Action: ['s3:ListBucket', 's3:GetObject'],
    Resource: ['arn:aws:s3:::bucket', 'arn:aws:s3:::bucket/*'],
  };
  const Policy = JSON.stringify({ Version: '2012-10-17', Statement: [statement] });
  const body = String(new URLSearchParams({ Action: 'AssumeRole', Version: '2011-06-15', Policy }));
  const host = `127.0.0.1:${port}`;
  const request = {
    method: 'POST',
    protocol: 'http:',
    hostname: '127.0.0.1',
    path: '/',
    headers: { host, 'content-type': 'application/x-www-form-urlencoded' },
    body,
  };
  const signed = await (await client.config.signer()).sign(request, { signingService: 'sts' });
  const reply = await (await fetch(`http://${host}/`, signed)).text();
  const field = (name: string): string =>
    new RegExp(`<${name}>(.+?)</`).exec(reply)?.[1] ?? assert.fail(reply);
  return {
    AWS_ACCESS_KEY_ID: field('AccessKeyId'),
    AWS_SECRET_ACCESS_KEY: field('SecretAccessKey'),
    AWS_SESSION_TOKEN: field('SessionToken'),
  };
}
