/** Values for the option `skip` of tests whose subject some systems lack. */

export const IS_WINDOWS: boolean = process.platform === 'win32';

/** @param feature what Windows lacks, as in `file modes` */
export function needsPosix(feature: string): string | false {
  return IS_WINDOWS && `needs POSIX: ${feature}`;
}

/** @param feature what other systems lack, as in `/proc` */
export function needsLinux(feature: string): string | false {
  return process.platform !== 'linux' && `needs Linux: ${feature}`;
}

/** Skips a test under Wine, but not on Windows. Wine sets the variable in each process. */
export function limitOfWine(limit: string): string | false {
  return IS_WINDOWS && 'WINECONFIGDIR' in process.env && `limit of Wine: ${limit}`;
}

export const NEEDS_LMDB: string | false = limitOfWine('LMDB fails with an I/O error');

/** Windows reserves symbolic links for privileged users, and cannot replace one atomically. */
export const NEEDS_LINKS: string | false = needsPosix('symbolic links');
