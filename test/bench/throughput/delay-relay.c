/*
 * Delays the TCP connections that nftables redirects to it, for kernels without netem. The timers
 * of Node.js are too coarse for that.
 *
 *   delay-relay PORT MARK MICROSECONDS
 *
 * Its own connections carry MARK, so that they are not redirected. It prints a line when it
 * listens, and exits when its standard input ends.
 */
#define _GNU_SOURCE
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define SO_ORIGINAL_DST 80
#define MAX_FDS 256

/* Bytes on their way to a socket. A length of 0 closes it. */
struct chunk {
  struct chunk *next;
  long long due_ns;
  int to;
  ssize_t length;
  char bytes[];
};

/* The delay is constant, so one queue is ordered by time. */
static struct chunk *first, *last;
/* By descriptor: what is polled, and the other end of a relayed connection. */
static struct pollfd polled[MAX_FDS];
static int other[MAX_FDS];
static int fd_count;

static long long now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000000LL + now.tv_nsec;
}

static void watch(int fd) {
  if (fd < 0 || fd >= MAX_FDS) exit(1);
  while (fd_count <= fd) polled[fd_count++].fd = -1;
  polled[fd] = (struct pollfd){.fd = fd, .events = POLLIN};
}

static void relay(int from, int mark) {
  struct sockaddr_in target;
  socklen_t size = sizeof target;
  int to = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  if (getsockopt(from, IPPROTO_IP, SO_ORIGINAL_DST, &target, &size) != 0 ||
      setsockopt(to, SOL_SOCKET, SO_MARK, &mark, sizeof mark) != 0 ||
      connect(to, (struct sockaddr *)&target, size) != 0) {
    close(from);
    close(to);
    return;
  }
  for (int i = 0; i < 2; i++) {
    int fd = i == 0 ? from : to;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    watch(fd);
    other[fd] = i == 0 ? to : from;
  }
}

static void enqueue(int to, const char *bytes, ssize_t length, long long due_ns) {
  struct chunk *chunk = malloc(sizeof *chunk + length);
  *chunk = (struct chunk){.due_ns = due_ns, .to = to, .length = length};
  memcpy(chunk->bytes, bytes, length);
  if (first == NULL) first = chunk;
  else last->next = chunk;
  last = chunk;
}

static void receive(int fd, long long due_ns) {
  static char bytes[65536];
  ssize_t length = read(fd, bytes, sizeof bytes);
  if (length > 0) {
    enqueue(other[fd], bytes, length, due_ns);
    return;
  }
  /* Both are closed after all that was queued for them. */
  polled[fd].fd = polled[other[fd]].fd = -1;
  enqueue(fd, bytes, 0, due_ns);
  enqueue(other[fd], bytes, 0, due_ns);
}

static void deliver(void) {
  while (first != NULL && first->due_ns <= now_ns()) {
    struct chunk *chunk = first;
    first = chunk->next;
    if (chunk->length == 0) close(chunk->to);
    else send(chunk->to, chunk->bytes, chunk->length, MSG_NOSIGNAL);
    free(chunk);
  }
}

int main(int argc, char **argv) {
  if (argc != 4) return 2;
  struct sockaddr_in address = {AF_INET, htons(atoi(argv[1])), {htonl(INADDR_LOOPBACK)}};
  int listener = socket(AF_INET, SOCK_STREAM, 0), mark = atoi(argv[2]);
  long long delay_ns = 1000LL * atoi(argv[3]);
  if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0) return 1;
  listen(listener, 64);
  /* By default, a timer may be 50 microseconds late. */
  prctl(PR_SET_TIMERSLACK, 1);
  watch(STDIN_FILENO);
  watch(listener);
  puts("listening");
  fflush(stdout);
  for (;;) {
    long long wait_ns = first == NULL ? 0 : first->due_ns - now_ns();
    if (wait_ns < 0) wait_ns = 0;
    struct timespec wait = {wait_ns / 1000000000, wait_ns % 1000000000};
    ppoll(polled, fd_count, first == NULL ? NULL : &wait, NULL);
    long long due_ns = now_ns() + delay_ns;
    for (int fd = 0; fd < fd_count; fd++) {
      if (polled[fd].fd < 0 || polled[fd].revents == 0) continue;
      if (fd == STDIN_FILENO) return 0;
      if (fd == listener) relay(accept(listener, NULL, NULL), mark);
      else receive(fd, due_ns);
    }
    deliver();
  }
}
