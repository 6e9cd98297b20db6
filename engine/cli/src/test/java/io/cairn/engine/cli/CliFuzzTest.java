package io.cairn.engine.cli;

import io.cairn.engine.cli.kv.LinesFuzz;
import io.cairn.engine.fuzz.FuzzRegression;
import io.cairn.engine.fuzz.FuzzTarget;

import java.util.List;

/**
 * What the program reads, without guidance.
 */
final class CliFuzzTest extends FuzzRegression {
    @Override
    protected List<Class<? extends FuzzTarget>> targets() {
        return List.of(LinesFuzz.class);
    }
}
