/**
 * Probes a TCP port and closes the connection cleanly. SSH servers log an error if a client leaves without a banner, so they are sent one; other services are
 * sent nothing.
 */
import { connect } from 'node:net';
import { QUESTION_LIMITS as LIMITS } from './declarations/limits.ts';

const SSH = 'SSH-';
const GREETING = 'SSH-2.0-robonet_knocks\r\n';

/** Resolves once the socket is closed. */
export function answersAt(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    let isOpen = false;
    let timer = setTimeout(() => socket.destroy(), LIMITS.knockMsMax);
    const leave = (word: string): void => {
      clearTimeout(timer);
      socket.end(word);
      timer = setTimeout(() => socket.destroy(), LIMITS.farewellMsMax);
    };
    socket.once('connect', () => {
      isOpen = true;
      clearTimeout(timer);
      timer = setTimeout(() => leave(''), LIMITS.greetingMsMax);
    });
    socket.once('data', (first: Buffer) => leave(first.toString('latin1', 0, SSH.length) === SSH ? GREETING : ''));
    socket.on('error', () => undefined); // refused, unreachable or reset; `close` follows
    socket.once('close', () => {
      clearTimeout(timer);
      resolve(isOpen);
    });
  });
}
