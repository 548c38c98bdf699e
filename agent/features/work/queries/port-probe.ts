/**
 * Probes a TCP port and closes the connection cleanly. SSH servers log an error if a client leaves without a banner, so they are sent one; other services are
 * sent nothing.
 */
import { probePort } from '#mesh/transport/probe.ts';
import { QUESTION_LIMITS as LIMITS } from './public/limits.ts';

const SSH = 'SSH-';
const GREETING = 'SSH-2.0-robonet_knocks\r\n';

/** Returns whether a TCP port accepts connections. Resolves only once the socket is closed. */
export async function answersAt(host: string, port: number): Promise<boolean> {
  const farewell = {
    reply: (greeting: string) => (greeting.startsWith(SSH) ? GREETING : ''),
    waitMs: LIMITS.farewellMsMax,
  };
  return (
    (await probePort({ host, port }, { connectMs: LIMITS.probeMsMax, greetingMs: LIMITS.greetingMsMax, farewell }))
      .kind === 'open'
  );
}
