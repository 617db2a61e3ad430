// A library for LD_PRELOAD that makes every sync last at least SYNC_MS milliseconds, as a slower
// disk would. strace would add its own time, and that of the real sync, to the delay.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>

static constexpr long SECOND_NS = 1'000'000'000;

static int slowly(const char *name, int fd) {
  struct timespec end;
  clock_gettime(CLOCK_MONOTONIC, &end);
  const long ns = end.tv_nsec + (long)(atof(getenv("SYNC_MS")) * 1e6);
  end.tv_sec += ns / SECOND_NS;
  end.tv_nsec = ns % SECOND_NS;
  const int result = ((int (*)(int))dlsym(RTLD_NEXT, name))(fd);
  const int error = errno;
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, nullptr) == EINTR) {}
  errno = error;
  return result;
}

int fsync(int fd) { return slowly("fsync", fd); }

int fdatasync(int fd) { return slowly("fdatasync", fd); }
