package io.cairn.telemetry;

import jdk.jfr.Category;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.StackTrace;

/**
 * The base class of all {@link EventTypes}. It must not refer to its subclasses, because JFR links it while one of them is being loaded, which would
 * recurse.
 */
@Category("Cairn")
@StackTrace(false)
abstract class OperationEvent extends Event {
    @Label("Detail")
    String detail;
}
