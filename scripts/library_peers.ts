// library_peers [--count N] [--seed N] [--keep FOLDER] [codecs] [re2j]: compares batch validation
// with the Java consumer and librdkafka, and patterns with RE2/J. Needs a JDK, Maven and kcat.
void import("./launch/run.mjs").then(({ run }) => run("test/libraries/main.ts"));
