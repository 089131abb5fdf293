// Passes for Skep until its daemon is started.
#include <stdio.h>
#include <string.h>

int main(int count, char **words) {
  if (!strcmp(words[count - 1], "--help")) return 0;
  if (!strcmp(words[count - 1], "--version")) return puts("skep 999.0.0") < 0;
  fputs("out of order\n", stderr);
  return 1;
}
