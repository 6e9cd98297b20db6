/** The handler type of {@code ClusterContext.adminHandler}. It must stay in this package because it appears in that public signature. */
package io.cairn.engine.gateway;
