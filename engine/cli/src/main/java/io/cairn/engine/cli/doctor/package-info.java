/** The command {@code doctor}, and its checks of the machine and the network. */
package io.cairn.engine.cli.doctor;
