/** Better reasons for some kinds of sentence that have no plan. Pure. */
import type { Lexicon } from './lexicon.ts';
import { utteranceOf } from './read-sentence.ts';
import type { Rejection } from './reading.ts';
import { textOf } from './tokenize.ts';

const PERIODIC =
  /\b(nightly|daily|weekly|hourly|schedules?|scheduled|recurring|planned|(every|each) (\d+ )?(night|morning|evening|minute|hour|week|\w*day)s?)\b/;
const POWER_ON =
  /^(?:(?:wake|boot|start|power|turn|switch)(?: up| on)? (.+?)(?: back)?(?: up| on)?|bring (.+?) back(?: up| online)?)(?: again)?$/;
const ENDS = /^(cancel|stop|remove|delete|end|disable|quit|pause|unschedule|turn off|get rid of)\b/;

/**
 * Explanations for unsupported requests, as [patterns, message]. A message applies if all its patterns match the
 * sentence.
 */
const REASONS: readonly (readonly [readonly RegExp[], string])[] = [
  [
    [/^(add|connect|join|change|set|switch|move|put|update)\b.*\bwi-?fi\b/],
    'a Wi-Fi password is never part of a sentence. Use Network on the web page, or type "add the wifi NAME to NODE"',
  ],
  [
    [/^(restore|recover|bring|get)\b.* from .*\bbackup\b/],
    'run `robonet backup restore [APP]`, or `robonet backup get APP/VOLUME/FILE` for one file; `robonet backup list` lists the targets. A file that was deleted or replaced recently needs no backup: say "restore NAME"',
  ],
  [
    [ENDS, /\bback(ing)? ?ups?\b/, PERIODIC],
    '`robonet backup run DIR --on NODE --off` ends a scheduled backup of the store, and `robonet schedule` lists the other schedules',
  ],
  [
    [ENDS, PERIODIC],
    'a schedule is ended by its name, which `robonet schedule` lists. Then use `robonet schedule remove ID`, or `robonet workflow remove NAME` for a workflow',
  ],
  [
    [
      /^(?!.*\bworkflow\b)(?:(?:every|each) .*|nightly |daily |weekly )?\b(back ?up|back .+ up|(make|take|run|do|schedule|set up) .*backups?)\b/,
      /^(?!wh|how|is |are |do(es)? (i|we|the)|did )/,
      PERIODIC,
    ],
    'a backup of the store has its own schedule: `robonet backup run DIR --on NODE --every 1d --at 03:00`',
  ],
  [
    [
      /^(do|does|which|what|is|are|any)\b/,
      /\b(needs?|requires?|due|pending) (for )?(an? |to be |to )?reboot|\breboots? (is |are )?(needed|required|pending)|\b(have|need) to re(boot|start) any\b/,
    ],
    'no query reports whether a node needs a reboot. `robonet update-packages` says so after it has updated a node',
  ],
  [
    [/^(install|apply) .*\bsecurity (updates|patches|fixes)\b/, /\b(only|just)\b/],
    'security updates are installed together with the others: say "update the packages on all nodes"',
  ],
  [
    [/^(update|upgrade) (?!.*\b(packages|nodes)\b)/, PERIODIC],
    'updates have their own schedule: see `robonet auto-update --help`, or say "update APP automatically", "update the system automatically" or "update roboNet automatically"',
  ],
  [
    [/\b(wear|wearing|worn|lifespan)\b|\b(card|disk|drive)s? .*\b(dying|failing)\b/],
    'no query measures the wear of a disk or SD card. "Any errors in the logs?" shows the read and write errors of the last hour',
  ],
  [
    [/^(is|are|will|would|do|does|what)\b/, /\bif .+ (dies|fails|breaks|crashes|goes (down|offline))\b/],
    'sentences do not predict the effect of this failure. Ask "what happens if NODE fails". `robonet store status` and `robonet volume list` show the copies of your data',
  ],
  [
    [
      /\bhow (?:to|(?:do|can) (?:i|we)) (?:add|join|set up)\b/,
      /\b(?:new|another|fifth) (?:raspberry )?(?:pi|node|machine)\b/,
    ],
    '`provision USER@HOST` adds a machine over SSH, and `robonet invite` lets one join by itself',
  ],
  [
    [/^(format|erase|use|move) .*(\/dev\/|\b(usb (disk|drive)|ssd|sd card)\b)|^wh\w+ .*(disks|drives) .*\bplugged\b/],
    "`robonet store disk --on NODE` lists a node's disks, and formats one or moves the data to it",
  ],
  [
    [/^(search|grep)\b/, /\b(logs?|output)\b/],
    "a sentence searches only the agents' logs. For a service's output, use `robonet service logs NAME | grep TEXT`",
  ],
];

function limitOf(text: string): string | undefined {
  return REASONS.find(([patterns]) => patterns.every((pattern) => pattern.test(text)))?.[1];
}

/** Whether the sentence asks for something that `robonet do` is known not to support. */
export function hasKnownLimit(sentence: string, lexicon: Lexicon): boolean {
  return limitOf(textOf(utteranceOf(sentence, lexicon)?.words ?? [])) !== undefined;
}

export function explained(rejection: Rejection, sentence: string, lexicon: Lexicon): Rejection {
  const words = utteranceOf(sentence, lexicon)?.words ?? [];
  const text = textOf(words);
  if (/^how (?:to|(?:do|can|should) (?:i|we)) /.test(text) && rejection.command !== undefined)
    return { ...rejection, message: `see \`robonet ${rejection.command} --help\``, choices: [], command: undefined };
  const asleep = POWER_ON.exec(text)
    ?.slice(1)
    .join('')
    .replace(/^(?:the|my) /, '');
  if (asleep !== undefined && lexicon.isName(asleep))
    return {
      kind: 'refused',
      message: 'the mesh cannot power a node on',
      next: 'Reconnect its power supply.',
      choices: [],
    };
  if (/^(?:fix|repair)\b/.test(text) && rejection.kind === 'refused' && rejection.choices.length === 0)
    return {
      kind: 'refused',
      message: 'a sentence must say which change to make',
      next: 'Ask "what is wrong?" to see the problems.',
      choices: [],
    };
  const app = /^install ([a-z][\w-]+)$/.exec(text)?.[1];
  if (app !== undefined && rejection.choices.length === 0 && rejection.lacksNames !== true)
    return { ...rejection, message: `no catalogue of the mesh has an app called "${app}"`, command: 'app search' };
  // A command would suggest that something is to be done.
  if (rejection.isNotAnOrder === true && limitOf(text) === undefined) return { ...rejection, command: undefined };
  const message = limitOf(text);
  return message === undefined || (rejection.kind === 'unclear' && rejection.choices.length > 0)
    ? rejection
    : { ...rejection, message, choices: [], command: undefined };
}
