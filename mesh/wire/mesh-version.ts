/**
 * The mesh version names a set of log entries, snapshot fields and messages. An agent supports every version from 1 up to its
 * own. The framing and the handshake have a separate protocol version.
 */

/** The highest mesh version this agent supports. */
export const MESH_VERSION = 4;

/** The highest version that HELLO, a genesis or a log entry can name. */
export const MESH_VERSION_MAX = 256;

/**
 * Encodes a mesh version for the low byte of HELLO's feature field. The byte holds the version minus one, because
 * version 1 agents send zero there.
 */
export function helloFeatures(version: number): number {
  return version - 1;
}

/** A bit of HELLO's feature field that every agent sets. The previous release relays only for a peer that sets it. */
export const FEATURE_RELAY = 0x100;

/** The highest mesh version that the sender of a HELLO supports. */
export function advertisedVersion(features: number): number {
  return (features % MESH_VERSION_MAX) + 1;
}
