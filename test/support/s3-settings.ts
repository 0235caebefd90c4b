import { devNull } from 'node:os';

export type S3Settings = Readonly<Record<string, string>>;

export const ACCESS_KEY = 'test';
export const SECRET_KEY = 'testsecret';

/** Returns the variables for a store on this machine. The SDK then asks no other address. */
export function s3Settings(port: number): S3Settings {
  return {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_ACCESS_KEY_ID: ACCESS_KEY,
    AWS_SECRET_ACCESS_KEY: SECRET_KEY,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: devNull,
    AWS_SHARED_CREDENTIALS_FILE: devNull,
  };
}

/** Replaces all AWS variables of this process, so that no test reaches a developer's account. */
export function useS3Settings(settings: S3Settings): void {
  for (const name of Object.keys(process.env)) {
    if (name.startsWith('AWS_')) delete process.env[name];
  }
  Object.assign(process.env, settings);
}
