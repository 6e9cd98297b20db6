/** An external merge sort in bounded memory, which turns a load in random order into writes in key order. */
package io.cairn.snapshot.sort;
