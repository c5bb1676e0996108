/* Makes reads fail as a bad sector does, and kills a process before one of its steps.
 *
 * A process is started with this in LD_PRELOAD. CAIRN_TEST_BAD names a link. While that leads to a file, every read
 * of the file's middle byte fails, under any of its names. While it leads to a folder, every read of a file there
 * fails. CAIRN_TEST_KILL_AT is the number of the rename or removal of a file before which the process is killed. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SYSTEM(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int is_below(int file, const char *folder) {
  char name[64], path[PATH_MAX], prefix[PATH_MAX];
  snprintf(name, sizeof name, "/proc/self/fd/%d", file);
  return realpath(name, path) && realpath(folder, prefix) && !strncmp(path, prefix, strlen(prefix));
}

static int fails(int file, size_t len, off64_t at) {
  const char *link = getenv("CAIRN_TEST_BAD");
  struct stat bad, own;
  if (!link || stat(link, &bad) || fstat(file, &own) || !S_ISREG(own.st_mode)) return 0;
  if (at < 0) at = lseek(file, 0, SEEK_CUR);
  off64_t middle = bad.st_size / 2;
  int is_hit = bad.st_dev == own.st_dev && bad.st_ino == own.st_ino && at <= middle && middle < at + (off64_t)len;
  if (!is_hit && !(S_ISDIR(bad.st_mode) && is_below(file, link))) return 0;
  errno = fcntl(file, F_GETFL) & O_DIRECT ? ENODATA : EIO;
  return 1;
}

ssize_t read(int file, void *to, size_t len) { return fails(file, len, -1) ? -1 : SYSTEM(read)(file, to, len); }

ssize_t pread(int file, void *to, size_t len, off_t at) {
  return fails(file, len, at) ? -1 : SYSTEM(pread)(file, to, len, at);
}

ssize_t pread64(int file, void *to, size_t len, off64_t at) {
  return fails(file, len, at) ? -1 : SYSTEM(pread64)(file, to, len, at);
}

static void step(void) {
  static int steps;
  const char *last = getenv("CAIRN_TEST_KILL_AT");
  if (last && __atomic_add_fetch(&steps, 1, __ATOMIC_SEQ_CST) == atoi(last)) raise(SIGKILL);
}

int rename(const char *from, const char *to) {
  step();
  return SYSTEM(rename)(from, to);
}

int unlink(const char *path) {
  step();
  return SYSTEM(unlink)(path);
}
