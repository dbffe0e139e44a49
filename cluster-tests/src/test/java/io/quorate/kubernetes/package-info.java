/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Does the Helm chart do what its guide says? {@code KubernetesTest} starts a real Kubernetes, and {@code Procedures} runs beside it.
 */
package io.quorate.kubernetes;
