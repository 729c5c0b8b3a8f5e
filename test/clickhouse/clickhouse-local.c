/* Runs `clickhouse local` from the library of the npm package chdb. Unlike the package's sessions, it can listen on ports. */

#define _XOPEN_SOURCE 600

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* A day, in case nobody stops the server. The long forms take hours on a busy machine. */
#define LIFETIME_S 86400

void *chdb_query_cmdline(int argc, char **argv);
const char *chdb_result_error(void *result);

/*
 * `--interactive` takes effect only if the input is a terminal. In any other mode the program aborts when an error ends a
 * connection's thread, where a real server only logs it. Shards cause such errors when they abandon a handshake with each other.
 */
static int read_from_terminal(void) {
  int controller = posix_openpt(O_RDWR | O_NOCTTY);
  if (controller == -1 || grantpt(controller) == -1 || unlockpt(controller) == -1) return -1;
  return dup2(open(ptsname(controller), O_RDWR | O_NOCTTY), STDIN_FILENO);
}

int main(int argc, char **argv) {
  if (read_from_terminal() == -1) {
    perror("cannot open a pseudo-terminal");
    return 1;
  }
  alarm(LIFETIME_S);
  void *result = chdb_query_cmdline(argc, argv);
  const char *error = result ? chdb_result_error(result) : "no result";
  if (error) fprintf(stderr, "%s\n", error);
  return error != NULL;
}
