/*
 * Delays the TCP connections that nftables redirects to it, for kernels without netem. The timers
 * of Node.js are too coarse for that.
 *
 *   delay-relay PORT MARK MICROSECONDS
 *
 * Its own connections go to the original port of 127.0.0.1, and carry MARK, so that they are not
 * redirected. It prints a line when it listens, and exits when its standard input ends.
 *
 * No call blocks. While a socket is full, the relay does not read from the other end of that
 * connection, so the sender gets backpressure, and all other traffic continues.
 */
#define _GNU_SOURCE
#include <errno.h>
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
#define MAX_FDS 1024

/* Bytes on their way to a socket. A length of 0 ends its stream. */
struct chunk {
  struct chunk *next;
  long long due_ns;
  int to;
  ssize_t length, sent;
  char bytes[];
};

struct queue {
  struct chunk *first, *last;
};

/* One of the two sockets of a relayed connection. */
struct end {
  int other;
  bool is_reading, is_writing;
  /* Chunks that are due, and that the socket has not taken yet. */
  struct queue backlog;
};

/* The delay is constant, so one queue is ordered by time. */
static struct queue delayed;
/* By descriptor. */
static struct end ends[MAX_FDS];
static struct pollfd polled[MAX_FDS];
static int fd_count;

static long long now_ns(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1'000'000'000LL + now.tv_nsec;
}

static void push(struct queue *queue, struct chunk *chunk) {
  chunk->next = nullptr;
  if (queue->first == nullptr) queue->first = chunk;
  else queue->last->next = chunk;
  queue->last = chunk;
}

static struct chunk *shift(struct queue *queue) {
  struct chunk *chunk = queue->first;
  queue->first = chunk->next;
  return chunk;
}

static void watch(int fd, int other) {
  if (fd < 0 || fd >= MAX_FDS) exit(1);
  if (fd >= fd_count) fd_count = fd + 1;
  ends[fd] = (struct end){.other = other, .is_reading = true, .is_writing = true};
}

static void relay(int from, int mark) {
  if (from < 0) return;
  struct sockaddr_in target;
  socklen_t size = sizeof target;
  int to = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), on = 1;
  bool is_redirected = getsockopt(from, IPPROTO_IP, SO_ORIGINAL_DST, &target, &size) == 0;
  target.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (!is_redirected || setsockopt(to, SOL_SOCKET, SO_MARK, &mark, sizeof mark) != 0 ||
      (connect(to, (struct sockaddr *)&target, size) != 0 && errno != EINPROGRESS)) {
    close(from);
    close(to);
    return;
  }
  setsockopt(from, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(to, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  watch(from, to);
  watch(to, from);
}

static void receive(int fd, long long due_ns) {
  static char bytes[65536];
  ssize_t length = read(fd, bytes, sizeof bytes);
  if (length < 0 && errno == EAGAIN) return;
  if (length <= 0) {
    ends[fd].is_reading = false;
    length = 0;
  }
  struct chunk *chunk = malloc(sizeof *chunk + length);
  if (chunk == nullptr) exit(1);
  *chunk = (struct chunk){.due_ns = due_ns, .to = ends[fd].other, .length = length};
  memcpy(chunk->bytes, bytes, length);
  push(&delayed, chunk);
}

/* Both sockets are closed when both streams have ended, so no chunk outlives its descriptor. */
static void end_stream(int fd) {
  shutdown(fd, SHUT_WR);
  ends[fd].is_writing = false;
  if (ends[ends[fd].other].is_writing) return;
  close(ends[fd].other);
  close(fd);
}

/* Sends as much of the backlog as the socket takes. A broken socket loses it. */
static void flush(int fd) {
  struct queue *backlog = &ends[fd].backlog;
  for (struct chunk *chunk; (chunk = backlog->first) != nullptr; free(shift(backlog))) {
    if (chunk->length == 0) {
      end_stream(fd);
      continue;
    }
    ssize_t sent = send(fd, chunk->bytes + chunk->sent, chunk->length - chunk->sent, MSG_NOSIGNAL);
    if (sent < 0 ? errno == EAGAIN : (chunk->sent += sent) < chunk->length) return;
  }
}

static void deliver(void) {
  while (delayed.first != nullptr && delayed.first->due_ns <= now_ns()) {
    struct chunk *chunk = shift(&delayed);
    struct queue *backlog = &ends[chunk->to].backlog;
    push(backlog, chunk);
    if (backlog->first == chunk) flush(chunk->to);
  }
}

/* Waits for a socket, or until the next chunk is due. */
static void await_work(void) {
  for (int fd = 0; fd < fd_count; fd++) {
    const struct end *end = &ends[fd];
    short events = end->backlog.first == nullptr ? 0 : POLLOUT;
    if (end->is_reading && ends[end->other].backlog.first == nullptr) events |= POLLIN;
    /* A hang-up would be reported even without events. */
    polled[fd] = (struct pollfd){.fd = events == 0 ? -1 : fd, .events = events};
  }
  long long wait_ns = delayed.first == nullptr ? 0 : delayed.first->due_ns - now_ns();
  if (wait_ns < 0) wait_ns = 0;
  struct timespec wait = {wait_ns / 1'000'000'000, wait_ns % 1'000'000'000};
  ppoll(polled, fd_count, delayed.first == nullptr ? nullptr : &wait, nullptr);
}

int main(int argc, char **argv) {
  if (argc != 4) return 2;
  struct sockaddr_in address = {AF_INET, htons(atoi(argv[1])), {htonl(INADDR_LOOPBACK)}};
  int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), mark = atoi(argv[2]);
  long long delay_ns = 1000LL * atoi(argv[3]);
  if (bind(listener, (struct sockaddr *)&address, sizeof address) != 0) return 1;
  listen(listener, 64);
  /* By default, a timer may be 50 microseconds late. */
  prctl(PR_SET_TIMERSLACK, 1);
  watch(STDIN_FILENO, STDIN_FILENO);
  watch(listener, listener);
  puts("listening");
  fflush(stdout);
  for (;;) {
    await_work();
    long long due_ns = now_ns() + delay_ns;
    for (int fd = 0; fd < fd_count; fd++) {
      short events = polled[fd].events, happened = polled[fd].revents;
      if (happened == 0) continue;
      if (fd == STDIN_FILENO) return 0;
      if (fd == listener) relay(accept4(listener, nullptr, nullptr, SOCK_NONBLOCK), mark);
      else if ((events & POLLIN) && (happened & ~POLLOUT)) receive(fd, due_ns);
      if (happened & ~POLLIN) flush(fd);
    }
    deliver();
  }
}
