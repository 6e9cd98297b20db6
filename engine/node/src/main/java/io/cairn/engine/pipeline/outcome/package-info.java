/** The effects of applied entries that the log does not show, in memory and in files (docs/formats/outcomes.md). Change streams read them. */
package io.cairn.engine.pipeline.outcome;
