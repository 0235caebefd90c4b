/** Purges are rare: files that are missing this often have another reason. */
const ATTEMPTS = 5;

/**
 * Runs an operation on the files of a data directory, and repeats it if a purge removes one of them
 * meanwhile. The operation must list the files itself.
 *
 * @throws every other error
 */
export async function retryOnPurge<T>(operation: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await operation();
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'ENOENT' || attempt === ATTEMPTS) throw error;
    }
  }
}
