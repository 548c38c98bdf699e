/** Where the page does what a command does in a terminal. Pure. */
import type { Link } from '#agent/platform/contract/panel.ts';

export interface Place {
  /** The verb that leads to it. */
  readonly verb: 'Use' | 'Open';
  /** A noun phrase that can stand for the command in a sentence. */
  readonly words: string;
  readonly link: Link;
}

type Where = (name: string) => Pick<Place, 'words' | 'link'>;

const under =
  (panel: string, title: string): Where =>
  () => ({ words: title, link: { panel } });
const ofApp =
  (section?: string, title?: string): Where =>
  (item) => ({
    words: title === undefined ? `the page of ${item}` : `the ${title} section of ${item}`,
    link: { panel: 'apps', item, section },
  });
const ofNode: Where = (item) => ({ words: `the page of ${item}`, link: { panel: 'nodes', item } });

const APP = ofApp();
const DATA = ofApp('data', 'Data');
const SETTINGS = ofApp('settings', 'Settings');
const BACKUPS = under('backups', 'the Backups page');
const SETUP = under('setup', 'the Set-up page');
const UPDATES = under('releases', 'the Updates page');
const APPROVALS = under('approvals', 'the Approvals page');
const RECEIVERS = under('receivers', 'the page of alert receivers');
const OPERATIONS = under('operations', 'the Operations page');
const DEVICES = under('devices', 'the Devices page');

/**
 * Each pattern must match a whole command, because a further option could make it do what the button does not. NAME
 * stands for an app or a node, and ID for any other word.
 */
const PLACES: readonly (readonly [command: string, where: Where, button?: string])[] = [
  ['status', under('apps', 'the start page')],
  ['(?:app|service) list', under('apps', 'the start page')],
  ['(?:app|service) (?:list|ps|stats) NAME', APP],
  ['(?:app|service) logs NAME(?: ID)?', ofApp('log', 'Log')],
  ['(?:app|service) history NAME', SETTINGS],
  ['app start NAME', APP, 'Start'],
  ['app stop NAME', APP, 'Stop'],
  ['app restart NAME', APP, 'Restart'],
  ['app update NAME', APP, 'Update'],
  ['app rollback NAME', SETTINGS, 'Roll back'],
  ['app rollback NAME --with-data', SETTINGS, 'Roll back with data'],
  ['app down NAME', SETTINGS, 'Remove'],
  ['ui reserve NAME', SETTINGS, 'Reserve'],
  ['app search(?: ID)?', under('catalog', 'the page “Install an app”')],
  ['volume list', under('volumes', 'the Volumes page')],
  ['volume (?:show|snapshots|list) NAME', DATA],
  ['volume restore NAME(?: ID)?', DATA, 'Restore'],
  ['backup list', BACKUPS],
  ['backup run', BACKUPS, 'Back up now'],
  ['backup run --help', SETUP, 'Set up a backup'],
  ['backup drill', BACKUPS, 'Run a drill'],
  ['backup (?:get|ls)', BACKUPS, 'Browse files'],
  ['store status', under('store', 'the page of the file store')],
  ['store disk', under('disks', 'the Disks page')],
  ['nodes', under('nodes', 'the Nodes page')],
  ['node drain NAME', ofNode, 'Drain'],
  ['node retire NAME', ofNode, 'Remove'],
  ['node rename NAME ID', ofNode, 'Rename'],
  ['node holds override NAME(?: --app ID)?', ofNode, 'Continue now'],
  ['update(?: start| --everywhere)?', UPDATES, 'Update roboNet'],
  ['update status', UPDATES],
  ['requests', APPROVALS],
  ['approve ID', APPROVALS, 'Approve'],
  ['deny ID', APPROVALS, 'Deny'],
  ['operations(?: follow ID)?', OPERATIONS],
  ['operations resume ID', OPERATIONS, 'Continue'],
  ['operations cancel ID', OPERATIONS, 'End it'],
  ['alerts', under('alerts', 'the Alerts page')],
  ['alerts test', RECEIVERS, 'Send a test message'],
  ['timeline', under('timeline', 'the Timeline page')],
  ['logs', under('logs', 'the Logs page')],
  ['ui devices', DEVICES],
  ['ui pair', DEVICES, 'Pair a device'],
];

const PATTERNS = PLACES.map(([command, where, button]) => {
  const source = command.replace('NAME', '([a-z\\d][a-z\\d-]*)').replaceAll('ID', '\\w\\S*');
  return { pattern: new RegExp(`^${source}$`), where, button };
});

/** `command` is without the word `robonet`. */
export function placeOf(command: string): Place | undefined {
  for (const { pattern, where, button } of PATTERNS) {
    const match = pattern.exec(command);
    if (match === null) continue;
    const { words, link } = where(match[1] ?? '');
    const preposition = link.section === undefined ? 'on' : 'in';
    return button === undefined
      ? { verb: 'Open', words, link }
      : { verb: 'Use', words: `“${button}” ${preposition} ${words}`, link };
  }
  return undefined;
}

/** Matches a command with the verb before it, or a value that the owner has typed. */
const MENTION = /"[^"]*"|(?:\b([Rr]un) )?`robonet\s([^`]+)`/g;

/** Replaces each command that the page has a place for. A text that sends the reader to a terminal stays as it is. */
export function withPlaces(text: string): string {
  if (/\ba terminal\b/.test(text)) return text;
  return text.replace(MENTION, (all, verb: string | undefined, command: string | undefined, offset: number) => {
    const place = command === undefined ? undefined : placeOf(command);
    if (place === undefined) return all;
    if (verb !== undefined) return `${verb === 'Run' ? place.verb : place.verb.toLowerCase()} ${place.words}`;
    const beginsSentence = /(?:^|\. )$/.test(text.slice(0, offset));
    return beginsSentence ? place.words.replace(/^the/, 'The') : place.words;
  });
}
