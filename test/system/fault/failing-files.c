/*
 * Preloaded into a server (LD_PRELOAD): a file system on which LMDB's lock file cannot be locked (FAILING=lock, as with NFS
 * without its lock service) or mapped (FAILING=map, as in folders shared with a virtual machine); or file systems that prefer
 * transfers of 1 MiB, whatever their blocks are (FAILING=blocks, as virtiofs); or a disk whose synchronous writes wait while
 * the file $STALL_FILE exists (FAILING=stall); or too little address space to map 128 MiB of LMDB's data (FAILING=large-map);
 * or a disk whose syncs and synchronous writes take as many ms more as the file $SLOW_FILE says (FAILING=slow).
 * While the symbolic link $HANG_LINK exists, syncs, statfs and lists of files wait below its target.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <unistd.h>

static int fails(const char *call, int fd) {
  const char *failing = getenv("FAILING");
  if (failing == NULL || strcmp(failing, call) != 0) return 0;
  char link[64], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length < 0) return 0;
  path[length] = 0;
  return strstr(path, strcmp(call, "large-map") == 0 ? "data.mdb" : "lock.mdb") != NULL;
}

static int lock(const char *name, int fd, int command, void *argument) {
  int (*next)(int, int, ...) = dlsym(RTLD_NEXT, name);
  if ((command == F_SETLK || command == F_SETLKW) && fails("lock", fd)) {
    errno = ENOLCK;
    return -1;
  }
  return next(fd, command, argument);
}

#define DEFINE_FCNTL(name)             \
  int name(int fd, int command, ...) { \
    va_list list;                      \
    va_start(list, command);           \
    void *argument = va_arg(list, void *); \
    va_end(list);                      \
    return lock(#name, fd, command, argument); \
  }
DEFINE_FCNTL(fcntl)
DEFINE_FCNTL(fcntl64)

#define DEFINE_MMAP(name)                                                                \
  void *name(void *address, size_t length, int access, int flags, int fd, off_t offset) { \
    void *(*next)(void *, size_t, int, int, int, off_t) = dlsym(RTLD_NEXT, #name);       \
    if (fd >= 0 && (flags & MAP_SHARED) && (access & PROT_WRITE) && fails("map", fd)) {  \
      errno = ENODEV;                                                                    \
      return MAP_FAILED;                                                                 \
    }                                                                                    \
    if (fd >= 0 && length >= 128 << 20 && fails("large-map", fd)) {                      \
      errno = ENOMEM;                                                                    \
      return MAP_FAILED;                                                                 \
    }                                                                                    \
    return next(address, length, access, flags, fd, offset);                             \
  }
DEFINE_MMAP(mmap)
DEFINE_MMAP(mmap64)

static void hang_path(const char *path) {
  const char *link = getenv("HANG_LINK");
  char target[4096];
  while (link != NULL) {
    ssize_t length = readlink(link, target, sizeof target);
    if (length < 0 || strncmp(path, target, length) != 0) return;
    usleep(20000);
  }
}

static void hang_file(int fd) {
  if (getenv("HANG_LINK") == NULL) return;
  char link[64], path[4096] = {0};
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  if (readlink(link, path, sizeof path - 1) > 0) hang_path(path);
}

#define DEFINE_SCANDIR(name)                                                    \
  int name(const char *path, void *list, void *filter, void *order) {           \
    int (*next)(const char *, void *, void *, void *) = dlsym(RTLD_NEXT, #name); \
    hang_path(path);                                                            \
    return next(path, list, filter, order);                                     \
  }
DEFINE_SCANDIR(scandir)
DEFINE_SCANDIR(scandir64)

#define DEFINE_STATFS(name, type)                                    \
  int name(const char *path, struct type *facts) {                   \
    int (*next)(const char *, struct type *) = dlsym(RTLD_NEXT, #name); \
    hang_path(path);                                                 \
    int result = next(path, facts);                                  \
    const char *failing = getenv("FAILING");                         \
    if (result == 0 && failing != NULL && strcmp(failing, "blocks") == 0) { \
      facts->f_type = 0x65735546;                                    \
      facts->f_bsize = 1 << 20;                                      \
    }                                                                \
    return result;                                                   \
  }
DEFINE_STATFS(statfs, statfs)
DEFINE_STATFS(statfs64, statfs64)

static void delay_sync(int fd) {
  hang_file(fd);
  const char *name = getenv("SLOW_FILE");
  FILE *file = name == NULL ? NULL : fopen(name, "r");
  if (file == NULL) return;
  unsigned ms;
  if (fscanf(file, "%u", &ms) == 1) usleep(1000 * ms);
  fclose(file);
}

#define DEFINE_SYNC(name)                       \
  int name(int fd) {                            \
    int (*next)(int) = dlsym(RTLD_NEXT, #name); \
    delay_sync(fd);                             \
    return next(fd);                            \
  }
DEFINE_SYNC(fsync)
DEFINE_SYNC(fdatasync)

#define DEFINE_PWRITE(name)                                                    \
  ssize_t name(int fd, const void *bytes, size_t length, off_t offset) {       \
    ssize_t (*next)(int, const void *, size_t, off_t) = dlsym(RTLD_NEXT, #name); \
    const char *file = getenv("STALL_FILE");                                   \
    if (file != NULL && (fcntl(fd, F_GETFL) & O_DSYNC)) {                      \
      while (access(file, F_OK) == 0) usleep(1000);                            \
    }                                                                          \
    if (fcntl(fd, F_GETFL) & O_DSYNC) delay_sync(fd);                          \
    return next(fd, bytes, length, offset);                                    \
  }
DEFINE_PWRITE(pwrite)
DEFINE_PWRITE(pwrite64)
