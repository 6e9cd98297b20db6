/** The bulk loader: it checks rows, has them sorted, and writes them to a store in batches. */
package io.cairn.engine.load;
