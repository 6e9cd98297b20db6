/** What transactions need of a store, a clock and threads. With another scheduler, their real code runs on virtual time. */
package io.cairn.engine.transaction.port;
