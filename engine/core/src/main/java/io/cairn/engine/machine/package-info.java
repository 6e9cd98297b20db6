/** State machines that keep their state in an external storage engine. */
package io.cairn.engine.machine;
