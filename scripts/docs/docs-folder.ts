import path from 'node:path';

/** Path of docs/, whether this module is compiled or runs from source. */
export const DOCS: string = path.resolve(
  import.meta.dirname,
  import.meta.url.endsWith('.ts') ? '../../docs' : '../../../docs',
);
