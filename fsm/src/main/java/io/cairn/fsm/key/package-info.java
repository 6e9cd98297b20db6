/** Internal arithmetic on keys that are held in arrays. */
package io.cairn.fsm.key;
