/** Open-loop and closed-loop load generators and their measurements. They depend only on {@link io.cairn.bench.load.Target}, not on the engine. */
package io.cairn.bench.load;
