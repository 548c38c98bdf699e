/** Limits of the SSH layer. */

/** Timeout for the TCP connection to a host; after it the host counts as unreachable. */
export const connectTimeoutMs = 10_000;
/** Timeout for the key exchange and the login, excluding time spent at prompts. */
export const handshakeTimeoutMs = 20_000;
/** The pauses before retrying a login during which the host closed the connection. */
export const loginRetryDelaysMs = [1_000, 3_000, 6_000];
/** Interval between keepalives on an idle connection. */
export const keepaliveIntervalMs = 5_000;
/** Keepalives that may go unanswered before the connection counts as lost. */
export const keepaliveCountMax = 3;
/** Default timeout of a command. */
export const commandTimeoutMsDefault = 60_000;
/** How long a host waits for the sudo password; then the command exits without starting sudo. */
export const sudoPasswordSecondsMax = 25;
/** The most output kept from a command's stdout, and from its stderr; the rest is dropped. */
export const outputBytesMaxDefault = 1_048_576;
/** The most jump hosts in a ProxyJump chain. */
export const jumpCountMax = 4;
/** Password prompts per host before the login counts as refused. */
export const passwordAttemptCountMax = 3;
/** The largest known_hosts file that is read. */
export const knownHostsBytesMax = 8_388_608;
/** The largest key or password file that is read. An SSH configuration file may be 16 times as large. */
export const secretFileBytesMax = 65_536;
/** The deepest nesting of Include directives in ~/.ssh/config. */
export const includeDepthMax = 4;
/** Timeout for a login through OpenSSH, whose proxy or key agent may wait for the user's approval. */
export const openSshLoginTimeoutMs = 60_000;
/**
 * The most commands that run at once on one connection; further commands wait. sshd allows ten sessions by default,
 * including those still closing.
 */
export const concurrentCommandsMax = 5;
