/** How a thread publishes its progress, waits for work and is woken: positions, wake-ups and idle strategies. */
package io.cairn.engine.pipeline.signal;
