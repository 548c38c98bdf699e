/** Sends one alert through an SMTP server. */
import { domainToASCII } from 'node:url';
import { createTransport } from 'nodemailer';
import { connectOutgoing, hostOf, isLoopback, systemTrust } from '#core/node/outgoing.ts';
import { bodyOf, deliveryIdOf, type Message, titleOf } from './formats.ts';
import { ALERT_LIMITS as LIMITS } from './limits.ts';
import type { Receiver } from './records.ts';
import { Refusal } from './refusal.ts';

const spellingOf = (address: string): string => address.replace(/(?<=@)[^@]*$/, (domain) => domainToASCII(domain));

export async function sendEmail(
  { url, from, to }: Extract<Receiver, { kind: 'email' }>,
  message: Message,
  reached: readonly string[],
  stopping: AbortSignal,
): Promise<void> {
  const recipients = to.filter((address) => !reached.includes(address));
  const server = new URL(url);
  const host = hostOf(server);
  const secure = server.protocol === 'smtps:';
  const user = decodeURIComponent(server.username);
  const port = Number(server.port || (secure ? 465 : user === '' ? 25 : 587));
  const timeout = AbortSignal.timeout(LIMITS.deliveryTimeoutMs);
  const tls = { secureContext: await systemTrust() };
  try {
    const connection = await connectOutgoing(host, port, AbortSignal.any([stopping, timeout]));
    const transport = createTransport({
      host,
      port,
      secure,
      connection,
      tls,
      // A password never crosses a network in the clear. A mail server on this machine usually has a self-signed certificate.
      ...(isLoopback(host) ? { ignoreTLS: true } : { requireTLS: user !== '' }),
      ...(user !== '' && { auth: { user, pass: message.token ?? '' } }),
    });
    const { accepted, rejected } = await transport
      .sendMail({
        from,
        to: [...to],
        envelope: { from, to: recipients },
        subject: titleOf(message),
        text: `${bodyOf(message)}\n`,
        messageId: `<${deliveryIdOf(message.alert)}@${from.split('@').at(-1) ?? ''}>`,
        headers: { 'Auto-Submitted': 'auto-generated' },
      })
      .finally(() => connection.destroySoon());
    // The library reports addresses in its own spelling.
    const isAccepted = (address: string): boolean => accepted.some((each) => spellingOf(each) === spellingOf(address));
    if (rejected.length > 0)
      throw new Refusal(`the server rejected ${rejected.join(', ')}`, 0, recipients.filter(isAccepted));
  } catch (error) {
    if (timeout.aborted) throw new Error('no answer in time', { cause: error });
    throw error instanceof Error && 'responseCode' in error ? new Refusal(error.message) : error;
  }
}
