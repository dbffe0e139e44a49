/* SPDX-License-Identifier: Apache-2.0 */
package io.quorate.node.links.source;

import java.nio.file.Path;

/** The protocol for sources, in a module of its own. The server looks for it with {@link java.util.ServiceLoader}. */
public interface SourceProtocol {
    /** Returns new calls to the source that this file describes. It neither reads the file nor connects. */
    SourceCalls open(Path file, String threadName);
}
