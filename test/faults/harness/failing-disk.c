/*
 * Lets the calls of a process that write, sync or make files fail, as a test says while it runs. Preloaded with LD_PRELOAD;
 * FAILING_DISK names a file of one page that both sides map:
 *
 *   | rule, text up to a NUL: ERRNO CALLS PART-OF-PATH | at 2048: how many calls have met it, u32 |
 *
 * CALLS is one or more of w (write), s (sync), d (sync a directory), o (make a file), r (rename). ERRNO 0 is a disk that lies: the call reports success
 * and does nothing. ERRNO -1 is a disk that stalls: the call waits until the rule ends.
 */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

/* A macro, where the compiler optimises. */
#undef fwrite_unlocked

#define PAGE 4096
#define COUNT_AT 2048

static char *page;

__attribute__((constructor)) static void map_page(void) {
  const char *name = getenv("FAILING_DISK");
  int fd = name == NULL ? -1 : open(name, O_RDWR | O_CLOEXEC);
  if (fd < 0) return;
  void *mapped = mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
  if (mapped != MAP_FAILED) page = mapped;
  close(fd);
}

/* -1: the call goes on; else the errno that it ends with. */
static int verdict(char call, const char *path) {
  char calls[8], part[256];
  int number;
  if (page == NULL || page[0] == 0 || sscanf(page, "%d %7s %255s", &number, calls, part) != 3) return -1;
  if (strchr(calls, call) == NULL || strstr(path, part) == NULL) return -1;
  __atomic_add_fetch((uint32_t *)(page + COUNT_AT), 1, __ATOMIC_RELAXED);
  while (number < 0 && __atomic_load_n(page, __ATOMIC_RELAXED) != 0) usleep(10000);
  return number;
}

static int verdict_of_fd(char call, int fd) {
  char link[64], path[PATH_MAX];
  if (page == NULL || page[0] == 0) return -1;
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  ssize_t length = readlink(link, path, sizeof path - 1);
  if (length < 0) return -1;
  path[length] = 0;
  struct stat facts;
  int judged = call == 's' && fstat(fd, &facts) == 0 && S_ISDIR(facts.st_mode) ? verdict('d', path) : -1;
  return judged >= 0 ? judged : verdict(call, path);
}

#define REAL(type, name, ...) \
  static type (*real)(__VA_ARGS__); \
  if (real == NULL) real = (type(*)(__VA_ARGS__))dlsym(RTLD_NEXT, name)

/* `done` is what a call returns that has succeeded, `failed` what it returns with errno set. */
#define JUDGE(number, done, failed) \
  do { \
    int judged = (number); \
    if (judged == 0) return done; \
    if (judged > 0) { errno = judged; return failed; } \
  } while (0)

ssize_t write(int fd, const void *bytes, size_t count) {
  REAL(ssize_t, "write", int, const void *, size_t);
  JUDGE(verdict_of_fd('w', fd), (ssize_t)count, -1);
  return real(fd, bytes, count);
}

ssize_t pwrite64(int fd, const void *bytes, size_t count, off64_t at) {
  REAL(ssize_t, "pwrite64", int, const void *, size_t, off64_t);
  JUDGE(verdict_of_fd('w', fd), (ssize_t)count, -1);
  ssize_t written = real(fd, bytes, count, at);
  /* Such a write also syncs, and that part can fail when the file has the bytes. */
  if (written >= 0 && page != NULL && page[0] != 0 && (fcntl(fd, F_GETFL) & O_DSYNC)) JUDGE(verdict_of_fd('s', fd), written, -1);
  return written;
}

ssize_t pwrite(int fd, const void *bytes, size_t count, off_t at) { return pwrite64(fd, bytes, count, at); }

static ssize_t total(const struct iovec *parts, int count) {
  ssize_t sum = 0;
  for (int i = 0; i < count; i++) sum += parts[i].iov_len;
  return sum;
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  REAL(ssize_t, "writev", int, const struct iovec *, int);
  JUDGE(verdict_of_fd('w', fd), total(parts, count), -1);
  return real(fd, parts, count);
}

size_t fwrite_unlocked(const void *bytes, size_t size, size_t count, FILE *file) {
  REAL(size_t, "fwrite_unlocked", const void *, size_t, size_t, FILE *);
  JUDGE(verdict_of_fd('w', fileno(file)), count, 0);
  return real(bytes, size, count, file);
}

int fsync(int fd) {
  REAL(int, "fsync", int);
  JUDGE(verdict_of_fd('s', fd), 0, -1);
  return real(fd);
}

int fdatasync(int fd) {
  REAL(int, "fdatasync", int);
  JUDGE(verdict_of_fd('s', fd), 0, -1);
  return real(fd);
}

int rename(const char *from, const char *to) {
  REAL(int, "rename", const char *, const char *);
  JUDGE(verdict('r', to), 0, -1);
  return real(from, to);
}

/* A read-only file system also refuses to open a file for writing that is there. */
static int verdict_of_open(const char *path, int flags) {
  int is_written = (flags & O_ACCMODE) != O_RDONLY && page != NULL && atoi(page) == EROFS;
  return (flags & O_CREAT) != 0 || is_written ? verdict('o', path) : -1;
}

/* A file that is made must exist for whoever has it open: a lying disk makes it. */
#define OPEN(name) \
  int name(const char *path, int flags, ...) { \
    REAL(int, #name, const char *, int, ...); \
    va_list rest; \
    va_start(rest, flags); \
    int mode = va_arg(rest, int); \
    va_end(rest); \
    int number = verdict_of_open(path, flags); \
    if (number > 0) { errno = number; return -1; } \
    return real(path, flags, mode); \
  }

OPEN(open)
OPEN(open64)
