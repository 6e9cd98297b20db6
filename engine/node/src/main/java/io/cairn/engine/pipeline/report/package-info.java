/** What the agents report to the rest of the node: counters, events, a member's status, broken invariants and the first fatal error. */
package io.cairn.engine.pipeline.report;
