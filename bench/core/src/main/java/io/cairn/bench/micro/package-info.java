/**
 * JMH microbenchmarks of individual components: checksum, codec, page copy, freeze, B-tree, ring hop and log append. Run them with {@code cairn-bench
 * micro}.
 */
package io.cairn.bench.micro;
