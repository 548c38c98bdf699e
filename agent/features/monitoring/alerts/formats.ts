/** The HTTP request that each kind of receiver expects. Pure. */
import { withLocalTimes } from '#core/node/command-line/timestamp.ts';
import { headlineOf, leadOf } from './plain-text.ts';
import type { AlertView } from './contract.ts';
import type { HttpReceiver } from './records.ts';

const NTFY_PRIORITY = { notice: '3', warning: '4', critical: '5' } as const;
const NTFY_TAG = { firing: 'warning', resolved: 'white_check_mark', notification: 'bell' } as const;
/** Gotify's priority for each severity. Its Android app makes a sound from 4 and shows a pop-up from 8. */
const GOTIFY_PRIORITY = { notice: 3, warning: 5, critical: 8 } as const;
const DISCORD_CHARACTERS_MAX = 2000;
const DISCORD_SUPPRESS_EMBEDS = 4;
const SLACK_CHARACTERS_MAX = 4000;
const TELEGRAM_CHARACTERS_MAX = 4096;
/** The longest ntfy message. ntfy turns a message above 4,096 bytes into an attachment. */
const NTFY_CHARACTERS_MAX = 1365;

/** The longest title of a message. A truncated headline is repeated in full in the body. */
const TITLE_CHARACTERS_MAX = 150;

export interface Message {
  readonly mesh: string;
  readonly alert: AlertView;
  /** The value of the receiver's secret. */
  readonly token: string | undefined;
}

export interface HttpMessage {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export const deliveryIdOf = ({ id, sequence }: AlertView): string => `${id}-${String(sequence)}`;

const ruleLineOf = ({ mesh, alert }: Message): string =>
  `${mesh}: ${alert.rule}${alert.state === 'notification' ? '' : ` ${alert.state}`}`;

/** Rewrites the times in a text in the sending node's time zone. The zone is named, because the reader's may differ. */
const inLocalTime = (text: string): string =>
  withLocalTimes(text, (at) =>
    new Date(at).toLocaleString('en', { dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23' }),
  );

export function titleOf(message: Message): string {
  const headline = headlineOf(message.alert);
  if (headline === undefined) return ruleLineOf(message);
  return cut(inLocalTime(`${message.mesh}: ${headline}`).replace(/\s+/g, ' '), TITLE_CHARACTERS_MAX);
}

export function bodyOf(message: Message): string {
  const { alert } = message;
  const lead = leadOf(alert);
  return inLocalTime(lead === undefined ? alert.summary : `${lead}\n\n${ruleLineOf(message)}\n${alert.summary}`);
}

export function httpMessage(receiver: HttpReceiver, message: Message): HttpMessage {
  const { mesh, alert, token } = message;
  const url = new URL(receiver.url);
  const title = titleOf(message);
  const deliveryId = deliveryIdOf(alert);
  const common = { 'Idempotency-Key': deliveryId, 'User-Agent': 'robonet' };
  const bearer = token === undefined ? {} : { Authorization: `Bearer ${token}` };
  const json = (body: object, headers: object = {}): HttpMessage => ({
    url,
    headers: { ...common, ...headers, 'Content-Type': 'application/json' },
    body: JSON.stringify(body),
  });
  const append = (segment: string | undefined): void => {
    if (segment !== undefined) url.pathname = `${url.pathname.replace(/\/+$/, '')}/${segment}`;
  };
  const content = bodyOf(message);
  const text = alert.plain === undefined ? `${title}\n${content}` : content;
  switch (receiver.kind) {
    case 'webhook':
      return json({ deliveryId, mesh, ...alert, text: `${ruleLineOf(message)}. ${alert.summary}` }, bearer);
    case 'ntfy':
      // Query parameters, unlike headers, can hold any text.
      url.searchParams.set('title', title);
      url.searchParams.set('priority', alert.state === 'resolved' ? '3' : NTFY_PRIORITY[alert.severity]);
      url.searchParams.set('tags', `${NTFY_TAG[alert.state]},${deliveryId}`);
      return {
        url,
        headers: { ...common, ...bearer, 'Content-Type': 'text/plain; charset=utf-8' },
        body: cut(content, NTFY_CHARACTERS_MAX),
      };
    case 'discord':
      append(token);
      // Without `wait`, Discord reports success before it has saved the message.
      url.searchParams.set('wait', 'true');
      return json({
        content: cut(text.replace(/[\\*_~`|<>#[\]]/g, '\\$&'), DISCORD_CHARACTERS_MAX),
        allowed_mentions: { parse: [] },
        flags: DISCORD_SUPPRESS_EMBEDS,
      });
    case 'slack':
      append(token);
      return json({
        text: cut(text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'), SLACK_CHARACTERS_MAX),
        mrkdwn: false,
      });
    case 'gotify':
      if (!url.pathname.endsWith('/message')) append('message');
      return json(
        {
          title,
          message: content,
          priority: GOTIFY_PRIORITY[alert.state === 'resolved' ? 'notice' : alert.severity],
        },
        token === undefined ? {} : { 'X-Gotify-Key': token },
      );
    case 'telegram':
      append(`bot${token ?? ''}/sendMessage`);
      return json({
        chat_id: receiver.chat,
        text: cut(text, TELEGRAM_CHARACTERS_MAX),
        link_preview_options: { is_disabled: true },
      });
  }
}

function cut(text: string, charactersMax: number): string {
  return text.length <= charactersMax ? text : `${text.slice(0, charactersMax - 1).replace(/[\ud800-\udbff]$/, '')}…`;
}
