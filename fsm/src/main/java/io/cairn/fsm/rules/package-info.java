/** The feature levels, and the rules that decide what a log entry of each level does. Internal. */
package io.cairn.fsm.rules;
