/* Gives a process another time.
 *
 * A process is started with this in LD_PRELOAD. By how many seconds its clock is ahead stands in a file of eight bytes,
 * which CAIRN_TESTNET_CLOCK names. Clocks that measure durations are left alone. clock_gettime allocates no memory: the
 * node's allocator asks for the time before anything else runs. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile const int64_t *ahead_s;
/* The C library's function, which is much faster than a system call. */
static int (*real_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void find_clock(void) {
  real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  const char *path = getenv("CAIRN_TESTNET_CLOCK");
  int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
  if (file < 0) return;
  void *found = mmap(NULL, sizeof *ahead_s, PROT_READ, MAP_SHARED, file, 0);
  if (found != MAP_FAILED) ahead_s = found;
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  int failed = real_gettime ? real_gettime(clock, now) : (int)syscall(SYS_clock_gettime, clock, now);
  if (!failed && ahead_s && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *ahead_s;
  return failed;
}
