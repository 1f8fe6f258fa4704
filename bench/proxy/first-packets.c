// first-packets ADDRESS PORT COUNT: sends one UDP packet from each of COUNT ports, and prints the CPU nanoseconds for each.
// A veth pair forwards within the system call, so that time includes the rules of the node.

#include <arpa/inet.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

int main(int argc, char **argv) {
  if (argc != 4) return 2;
  const int count = atoi(argv[3]);
  const struct sockaddr_in service = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(argv[1])};
  struct udphdr header = {.uh_dport = htons(atoi(argv[2])), .uh_ulen = htons(sizeof header)};
  const int raw = socket(AF_INET, SOCK_RAW, IPPROTO_UDP);
  const clock_t start = clock();
  for (int port = 1024; port < 1024 + count; port++) {
    header.uh_sport = htons(port);
    if (sendto(raw, &header, sizeof header, 0, (const struct sockaddr *)&service, sizeof service) < 0) {
      perror("sendto");
      return 1;
    }
  }
  printf("%.0f\n", 1e9 * (clock() - start) / CLOCKS_PER_SEC / count);
}
