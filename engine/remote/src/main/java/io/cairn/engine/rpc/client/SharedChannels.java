package io.cairn.engine.rpc.client;

import java.util.ArrayList;
import java.util.List;

/** The subchannels that a client's watches and iterators share: at most one for each member and purpose. Owned by the client's network thread. */
final class SharedChannels {
    private final RemoteAgent agent;
    private final List<SharedChannel> channels = new ArrayList<>();

    SharedChannels(final RemoteAgent agent) {
        this.agent = agent;
    }

    /** Returns the channel that has taken the caller. */
    SharedChannel enqueue(final String target, final SharedChannel.Purpose purpose, final SharedChannel.Caller caller, final long nowNs) {
        for (final SharedChannel channel : channels) {
            if (channel.isFor(target, purpose)) {
                channel.enqueue(caller, nowNs);
                return channel;
            }
        }
        final SharedChannel channel = new SharedChannel(agent, target, purpose);
        channels.add(channel);
        channel.enqueue(caller, nowNs);
        return channel;
    }

    int doWork(final long nowNs) {
        int work = 0;
        for (int i = channels.size() - 1; i >= 0; i--) {
            work += channels.get(i).doWork(nowNs);
            if (channels.get(i).isIdle(nowNs)) {
                channels.remove(i).close();
            }
        }
        return work;
    }

    /** Sends the requests that were back pressured. Returns the amount of work done. */
    int flush() {
        int work = 0;
        for (int i = 0; i < channels.size(); i++) {
            work += channels.get(i).flush();
        }
        return work;
    }

    void onNetworkLost(final long nowNs) {
        for (int i = channels.size() - 1; i >= 0; i--) {
            channels.get(i).onConnectionLost("the network of this client was restarted", false, nowNs);
        }
    }

    void close() {
        channels.forEach(SharedChannel::close);
        channels.clear();
    }
}
