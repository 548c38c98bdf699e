/** Limits of the SSH layer. */

/** TCP connection to a target; after it the host counts as unreachable. */
export const connectTimeoutMs = 10_000;
/** Key exchange and login, excluding time spent at prompts. */
export const handshakeTimeoutMs = 20_000;
/** Pauses before a login that the host closed is tried again. */
export const loginRetryDelaysMs = [1_000, 3_000, 6_000];
/** Interval between keepalives on an idle connection. */
export const keepaliveIntervalMs = 5_000;
/** Keepalives that may go unanswered before the connection counts as lost. */
export const keepaliveCountMax = 3;
/** Default timeout of a command. */
export const commandTimeoutMsDefault = 60_000;
/** How long a host waits for the sudo password; then the command exits without starting sudo. */
export const sudoPasswordSecondsMax = 25;
/** Output kept per stream; the rest is dropped. */
export const outputBytesMaxDefault = 1_048_576;
/** Jumps of a ProxyJump chain. */
export const jumpCountMax = 4;
/** Password prompts per host before the login counts as refused. */
export const passwordAttemptCountMax = 3;
/** A known_hosts file larger than this is refused. */
export const knownHostsBytesMax = 8_388_608;
/** A key, password or configuration file larger than this is refused. */
export const secretFileBytesMax = 65_536;
/** Nested Include directives of ~/.ssh/config. */
export const includeDepthMax = 4;
/** A login through OpenSSH, whose proxy or key agent may wait for the user's approval. */
export const openSshLoginTimeoutMs = 60_000;
/** Commands at a time on one connection; further ones queue. sshd allows ten sessions by default, including those still closing. */
export const concurrentCommandsMax = 5;
