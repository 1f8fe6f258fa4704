// Lookups as Pods make them, at a fixed mean rate, to 127.0.0.1: `pod-load PORT RATE SECONDS SERVICES SEED MODE`.
// Half are for SERVICE.NAMESPACE and half for 50,000 external names, both Zipf-distributed. A lookup walks the search list;
// each step sends A and AAAA and waits for both. MODE is `udp` (a socket per query), `tcp` (a connection per query), `kept`
// (reused connections) or `autopath` (UDP, and the first step is answered).
// Prints one line of JSON. Latencies are those of names in cluster.local, in milliseconds.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <math.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

enum { SOCKETS = 16384, SAMPLES = 1 << 21, EXTERNAL_NAMES = 50000, NAMESPACES = 20, QUERIES_PER_LOOKUP = 6 };
enum { TYPE_A = 1, TYPE_AAAA = 28, NXDOMAIN = 3, NO_REPLY = -1 };
static int has_autopath;
static const double timeout_ms = 5000;
static const char *const search_list[] = {".team-1.svc.cluster.local", ".svc.cluster.local", ".cluster.local", ""};

struct lookup {
  char name[64];
  int step, last_step, unanswered, has_failed;
};

static struct {
  struct lookup *lookup;
  double sent_ms;
} queries[SOCKETS];
static int idle_sockets[SOCKETS], idle_count, epoll, highest_socket, in_flight, uses_tcp, keeps_connections;
static struct sockaddr_in server = {.sin_family = AF_INET};
static float latencies[SAMPLES];
static long sample_count, sent, failed;
static time_t start_seconds;

static double ms_of(struct timespec time) { return (time.tv_sec - start_seconds) * 1e3 + time.tv_nsec / 1e6; }

// The clock of the kernel's packet timestamps.
static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_REALTIME, &time);
  return ms_of(time);
}

static int open_socket(void) {
  int on = 1, fd = socket(AF_INET, uses_tcp ? SOCK_STREAM : SOCK_DGRAM, 0);
  if (fd < 0 || fd >= SOCKETS || connect(fd, (struct sockaddr *)&server, sizeof server) != 0) {
    perror("opening a socket");
    exit(1);
  }
  setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPNS, &on, sizeof on);
  if (uses_tcp) setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){.events = EPOLLIN, .data.fd = fd});
  if (fd > highest_socket) highest_socket = fd;
  return fd;
}

static void send_query(struct lookup *lookup, int type) {
  // A length prefix for TCP, then a header with RD and one question.
  unsigned char frame[160] = {[2] = sent >> 8, [3] = sent, [4] = 1, [7] = 1};
  int end = 14 + sprintf((char *)frame + 14, ".%s%s", lookup->name, search_list[lookup->step]);
  for (int at = end - 1, length = 0; at >= 14; at--) {
    if (frame[at] != '.') length++;
    else frame[at] = length, length = 0;
  }
  frame[end + 2] = type;
  frame[end + 4] = 1;
  frame[1] = end + 3;
  double before_ms = now_ms();
  int fd = idle_count > 0 ? idle_sockets[--idle_count] : open_socket();
  queries[fd].lookup = lookup;
  queries[fd].sent_ms = uses_tcp ? before_ms : now_ms();
  send(fd, frame + (uses_tcp ? 0 : 2), frame[1] + (uses_tcp ? 2 : 0), MSG_NOSIGNAL);
  sent++;
  in_flight++;
}

static void send_step(struct lookup *lookup) {
  lookup->unanswered = 2;
  send_query(lookup, TYPE_A);
  send_query(lookup, TYPE_AAAA);
}

static void start_lookup(int services) {
  static const char *const domains[] = {"com", "com", "com", "net", "io", "org", "dev", "internal"};
  struct lookup *lookup = calloc(1, sizeof *lookup);
  int is_service = drand48() < 0.5;
  int rank = pow((is_service ? services : EXTERNAL_NAMES) + 1, drand48()) - 1;
  if (is_service) sprintf(lookup->name, "service-%d.team-%d", rank, rank % NAMESPACES);
  else sprintf(lookup->name, "api.example-%d.%s", rank, domains[rank % 8]);
  lookup->last_step = has_autopath ? 0 : is_service ? 1 : 3;
  send_step(lookup);
}

// A wrong response code is counted, and the lookup goes on, so that an echo server gets the same queries.
static void end_query(int fd, int rcode, double end_ms) {
  struct lookup *lookup = queries[fd].lookup;
  queries[fd].lookup = NULL;
  in_flight--;
  if (lookup->step < 3 && sample_count < SAMPLES) latencies[sample_count++] = end_ms - queries[fd].sent_ms;
  failed += rcode != (lookup->step == lookup->last_step ? 0 : NXDOMAIN);
  lookup->has_failed |= rcode == NO_REPLY;
  if (keeps_connections && rcode != NO_REPLY) idle_sockets[idle_count++] = fd;
  else close(fd);
  if (--lookup->unanswered > 0) return;
  if (lookup->has_failed || lookup->step++ == lookup->last_step) free(lookup);
  else send_step(lookup);
}

static void receive(int fd) {
  unsigned char reply[4096];
  union {
    struct cmsghdr header;
    char bytes[128];
  } control;
  struct iovec part = {reply, sizeof reply};
  struct msghdr message = {.msg_iov = &part, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control};
  long length = recvmsg(fd, &message, MSG_DONTWAIT);
  if (queries[fd].lookup == NULL) {
    // The server closed an idle connection.
    for (int i = 0; i < idle_count; i++) {
      if (idle_sockets[i] == fd) idle_sockets[i] = idle_sockets[--idle_count], close(fd);
    }
  } else if (length < 14) end_query(fd, NO_REPLY, now_ms());
  else {
    // The time of arrival leaves out how long this program waited for a core.
    struct cmsghdr *stamp = CMSG_FIRSTHDR(&message);
    end_query(fd, reply[uses_tcp ? 5 : 3] & 15, stamp ? ms_of(*(struct timespec *)CMSG_DATA(stamp)) : now_ms());
  }
}

static int ascending(const void *a, const void *b) { return (*(float *)a > *(float *)b) - (*(float *)a < *(float *)b); }

int main(int argc, char **argv) {
  if (argc != 7) return 2;
  server.sin_port = htons(atoi(argv[1]));
  server.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  has_autopath = strcmp(argv[6], "autopath") == 0;
  double gap_ms = 1e3 * (has_autopath ? 2 : QUERIES_PER_LOOKUP) / atof(argv[2]);
  srand48(atol(argv[5]));
  keeps_connections = strcmp(argv[6], "kept") == 0;
  uses_tcp = keeps_connections || strcmp(argv[6], "tcp") == 0;
  struct rlimit files;
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  start_seconds = time(NULL);
  epoll = epoll_create1(0);
  int timer = timerfd_create(CLOCK_MONOTONIC, 0);
  epoll_ctl(epoll, EPOLL_CTL_ADD, timer, &(struct epoll_event){.events = EPOLLIN, .data.fd = timer});
  double due_ms = now_ms(), stop_ms = due_ms + 1e3 * fmin(atof(argv[3]), 300), sweep_ms = due_ms;
  for (double ms = due_ms; ms < stop_ms || in_flight > 0; ms = now_ms()) {
    // After a stall of this program, the missed lookups are skipped and not sent as a burst.
    if (due_ms < ms - 20) due_ms = ms;
    for (; due_ms <= ms && due_ms < stop_ms; due_ms -= gap_ms * log(1 - drand48())) start_lookup(atoi(argv[4]));
    if (ms >= sweep_ms) {
      sweep_ms = ms + 250;
      for (int fd = 0; fd <= highest_socket; fd++) {
        if (queries[fd].lookup != NULL && ms - queries[fd].sent_ms > timeout_ms) end_query(fd, NO_REPLY, ms);
      }
    }
    double wait_ms = due_ms < stop_ms ? fmin(50, fmax(0.001, due_ms - now_ms())) : 50;
    timerfd_settime(timer, 0, &(struct itimerspec){.it_value.tv_nsec = wait_ms * 1e6}, NULL);
    struct epoll_event events[128];
    int count = epoll_wait(epoll, events, 128, -1);
    for (int i = 0; i < count; i++) {
      if (events[i].data.fd != timer) receive(events[i].data.fd);
    }
  }
  qsort(latencies, sample_count, sizeof *latencies, ascending);
  long slow = 0;
  for (long i = 0; i < sample_count; i++) slow += latencies[i] > 10;
  printf("{\"sent\":%ld,\"failed\":%ld,\"p50\":%f,\"p99\":%f,\"slowPercent\":%f}\n", sent, failed,
         latencies[sample_count / 2], latencies[sample_count * 99 / 100], 100.0 * slow / sample_count);
}
