package io.cairn.engine.fuzz;

import io.cairn.engine.cluster.membership.ConfigurationFuzz;
import io.cairn.engine.cluster.transfer.TransferFuzz;
import io.cairn.engine.config.SettingsFuzz;
import io.cairn.engine.net.peer.HelloFuzz;
import io.cairn.engine.net.peer.MessageFuzz;
import io.cairn.engine.pipeline.applier.CommandFuzz;
import io.cairn.engine.rpc.protocol.AdminFuzz;
import io.cairn.engine.rpc.protocol.ClientMessageFuzz;
import io.cairn.engine.status.CountersFuzz;
import io.cairn.engine.storage.NodeFilesFuzz;

import java.util.List;

/**
 * Every target of the engine and of the modules below it.
 */
final class EngineTargets {
    static final List<Class<? extends FuzzTarget>> ALL = List.of(
        MessageFuzz.class, HelloFuzz.class, ClientMessageFuzz.class, AdminFuzz.class, ConfigurationFuzz.class, TransferFuzz.class,
        CommandFuzz.class, ReplyFuzz.class, LogFuzz.class, SnapshotFuzz.class, PageRecordFuzz.class, ChainFuzz.class,
        NodeFilesFuzz.class, SettingsFuzz.class, CountersFuzz.class);

    private EngineTargets() {
    }
}
