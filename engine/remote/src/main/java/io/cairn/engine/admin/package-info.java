/** The request and reply of {@code CairnClient.administer}. They must stay in this package because they appear in that public signature. */
package io.cairn.engine.admin;
