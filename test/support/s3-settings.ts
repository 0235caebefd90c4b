import { devNull } from 'node:os';

export type S3Settings = Readonly<Record<string, string>>;

export const ACCESS_KEY = 'test';
export const SECRET_KEY = 'testsecret';
const ORIGINAL = awsVariables();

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

/**
 * Replaces all AWS variables of this process, so that no test reaches a developer's account.
 * Returns a function that restores those with which it has started.
 */
export function useS3Settings(settings: S3Settings): () => void {
  replaceVariables(settings);
  return () => replaceVariables(ORIGINAL);
}

function replaceVariables(variables: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(awsVariables())) delete process.env[name];
  Object.assign(process.env, variables);
}

function awsVariables(): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(process.env).filter(([name]) => name.startsWith('AWS_')),
  );
}
