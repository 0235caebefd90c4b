import type { Disk, Done, WritableFile } from '../../../storage/ports.ts';
import type { SimDisk } from '../disk.ts';
import type { ToolProcess } from './tool-process.ts';

/** Returns the disk that has a path at present. */
export type Mounts = (path: string) => SimDisk;

/** The disks as a command sees them: each operation is a step, beside those of other processes. */
export function toolDisk(process: ToolProcess, mounts: Mounts): Disk {
  const step = <T>(place: string | SimDisk, operate: (disk: SimDisk) => Promise<T>): Promise<T> => {
    let complete = (): void => {};
    const begin = (): Promise<T> => {
      const disk = typeof place === 'string' ? mounts(place) : place;
      const { pendingCount } = disk;
      complete = () => disk.pendingCount > pendingCount && disk.stepNewest();
      return operate(disk);
    };
    return process.step(begin, () => complete());
  };
  const call = (
    place: string | SimDisk,
    done: Done,
    operate: (done: Done, disk: SimDisk) => void,
  ): void => {
    void step(place, (disk) => new Promise<Error | null>((end) => operate(end, disk))).then(done);
  };
  // A kill of the server replaces the disk, but not its files.
  const writable = (disk: SimDisk, file: WritableFile): WritableFile => ({
    write: (bytes, offset, length, position, done) =>
      call(disk, done, (end) => file.write(bytes, offset, length, position, end)),
    resize: (bytes, done) => call(disk, done, (end) => file.resize(bytes, end)),
    close: (done) => call(disk, done, (end) => file.close(end)),
  });
  const locks = new Map<string, SimDisk>();
  const unlock = async (path: string): Promise<null> => {
    const disk = locks.get(path);
    locks.delete(path);
    disk?.unlockDirectory(path, () => {});
    disk?.stepNewest();
    return null;
  };
  return {
    createFile: (path, options, done) => {
      const create = (disk: SimDisk): Promise<Parameters<typeof done>> =>
        new Promise((resolve) =>
          disk.createFile(path, options, (error, file) =>
            resolve([error, file && writable(disk, file)]),
          ),
        );
      void step(path, create).then((result) => done(...result));
    },
    syncDirectory: (path, done) => call(path, done, (end, disk) => disk.syncDirectory(path, end)),
    lockDirectory: (path) =>
      step(path, async (disk) => {
        await disk.lockDirectory(path);
        locks.set(path, disk);
        process.onEnd(() => void unlock(path));
      }),
    unlockDirectory: (path, done) => void step(path, () => unlock(path)).then(done),
    openForReading: async (path) => {
      const file = await step(path, (disk) => disk.openForReading(path));
      return { ...file, read: (...range) => process.step(() => file.read(...range)) };
    },
    makeDirectory: (path) => step(path, (disk) => disk.makeDirectory(path)),
    listDirectory: (path) => step(path, (disk) => disk.listDirectory(path)),
    probe: (path) => step(path, (disk) => disk.probe(path)),
    syncFile: (path) => step(path, (disk) => disk.syncFile(path)),
    truncate: (path, bytes) => step(path, (disk) => disk.truncate(path, bytes)),
    remove: (path) => step(path, (disk) => disk.remove(path)),
    rename: (from, to) => step(from, (disk) => disk.rename(from, to)),
    link: (from, to) => step(from, (disk) => disk.link(from, to)),
    removeDirectory: (path) => step(path, (disk) => disk.removeDirectory(path)),
    space: (path) => step(path, (disk) => disk.space(path)),
  };
}
