/*
 * Preloaded into keepalived on a kernel without IPVS, so that its health checks can be measured:
 * every socket option of IPVS succeeds and does nothing.
 */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* IP_VS_BASE_CTL and IP_VS_SO_SET_MAX of linux/ip_vs.h. */
static bool is_ipvs(int level, int name) {
  return level == IPPROTO_IP && name >= 1152 && name <= 1167;
}

int getsockopt(int fd, int level, int name, void *value, socklen_t *length) {
  if (!is_ipvs(level, name)) return syscall(SYS_getsockopt, fd, level, name, value, length);
  memset(value, 0, *length);
  return 0;
}

int setsockopt(int fd, int level, int name, const void *value, socklen_t length) {
  return is_ipvs(level, name) ? 0 : syscall(SYS_setsockopt, fd, level, name, value, length);
}
