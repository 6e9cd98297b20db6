package io.cairn.engine.cli;

import io.cairn.engine.cli.kv.LinesFuzz;
import io.cairn.engine.fuzz.FuzzTarget;
import io.cairn.engine.fuzz.GuidedFuzz;

import java.util.List;

/**
 * What the program reads, with guidance.
 */
final class CliGuidedFuzz extends GuidedFuzz {
    @Override
    protected List<Class<? extends FuzzTarget>> targets() {
        return List.of(LinesFuzz.class);
    }
}
