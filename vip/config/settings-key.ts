/** Returns a text that is the same for the same settings, wherever they stand in the files. */
export function settingsKey(settings: unknown): string {
  return JSON.stringify(settings, (word, value) =>
    word === 'place' || word === 'places' ? undefined : value,
  );
}
