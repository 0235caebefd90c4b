/**
 * Major versions of Node.js on which test/deploy/package runs a server and the tests of each patch.
 */
export const TESTED_MAJORS: readonly number[] = [20, 22, 23, 24, 26];

/**
 * Whether code may rely on what Node.js does not document. A private API can keep its name and
 * change its meaning, which no check at run time would notice. So each use of one has an
 * alternative with public APIs for all other versions.
 */
export const MAY_USE_INTERNALS: boolean = TESTED_MAJORS.includes(
  Number.parseInt(process.versions.node, 10),
);
