package io.cairn.engine.embedded;

/** A blocking put whose {@link Call} can be allocated before its arguments are known. Used once. */
final class PutRequest implements Call.Request {
    private static final int KEY = 0;
    private static final int VALUE = 1;

    private final Call<Long> call = new Call<>(Call.Kind.COMMAND, this, (status, index, answer) -> index, null);
    private int tableId;
    private byte[] key;
    private byte[] value;

    static long send(final CallWindow to, final int tableId, final byte[] key, final byte[] value) {
        return to.client().put(tableId, to.wrap(KEY, key), to.wrap(VALUE, value), 0);
    }

    @Override
    public long send(final CallWindow to) {
        return send(to, tableId, key, value);
    }

    Call<Long> toCall(final int putTableId, final byte[] putKey, final byte[] putValue) {
        tableId = putTableId;
        key = putKey;
        value = putValue;
        return call;
    }

    Call<Long> call() {
        return call;
    }
}
