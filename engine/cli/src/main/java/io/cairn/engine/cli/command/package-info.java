/** What every command is built on: base classes, arguments, the console, signals, JSON and error messages. */
package io.cairn.engine.cli.command;
