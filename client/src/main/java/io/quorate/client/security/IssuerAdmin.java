/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.client.security;

import java.util.List;

/**
 * Manages the issuers of OpenID Connect whose tokens log in. A token of the issuer "corp" gets the rights of the user
 * {@code corp:user:NAME} and of its roles {@code corp:role:NAME}. Threads, failures and retries are as in {@link
 * SecurityAdmin}.
 */
public interface IssuerAdmin {

    /**
     * @param fixedKeys whether an administrator has given the keys, so that no node calls the issuer
     * @param warnings  say why the keys cannot be fetched, or what is unsafe in the settings
     */
    record IssuerInfo(String name, IssuerSettings settings, boolean fixedKeys, List<Key> keys, List<String> warnings) {}

    /** @param thumbprint of RFC 7638, with SHA-256 */
    record Key(String id, String algorithm, String thumbprint) {}

    /** Adds an issuer, and waits a few seconds for its keys. The settings need a URL and an audience. */
    IssuerInfo add(String name, IssuerSettings settings);

    /** Changes the given settings, and fetches the keys again. A new URL, audience, claim or type ends all its logins. */
    IssuerInfo alter(String name, IssuerSettings change);

    /** Removes an issuer, and ends its logins. Its users and roles stay. Returns false if there was none. */
    boolean remove(String name);

    List<IssuerInfo> list();
}
