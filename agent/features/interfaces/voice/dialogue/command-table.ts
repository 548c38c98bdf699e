/** The short commands. The recogniser's grammar and the switch menu are both built from this table. */
import { RANGES } from '../common/ranges.ts';
import type { Language, UserSettings } from '../common/settings.ts';

export type Group = 'mesh' | 'query' | 'change' | 'approval' | 'setting' | 'control';

/**
 * A short voice command. Each language's field holds its phrases, separated by `|`; the first phrase is the command's
 * label.
 */
export interface Command extends Readonly<Record<Language, string>> {
  readonly group: Group;
  /** The start of the equivalent `robonet do` sentence. A node's name completes it. */
  readonly sentence?: string;
  readonly adjust?: (settings: UserSettings) => Partial<UserSettings>;
}

const RATE_STEP = 20;

const clamp = (value: number, [min, max]: readonly [number, number]): number =>
  Math.round(Math.max(min, Math.min(max, value)));

function patience(factor: number): NonNullable<Command['adjust']> {
  return ({ pauseMs, timeLimitMs, scanMs }) => ({
    pauseMs: clamp(pauseMs * factor, RANGES.pauseMs),
    timeLimitMs: clamp(timeLimitMs * factor, RANGES.timeLimitMs),
    scanMs: clamp(scanMs * factor, RANGES.scanMs),
  });
}

const table = {
  status: {
    group: 'mesh',
    en: 'status|mesh status|how is the mesh|is everything okay|is everything ok',
    es: 'estado|estado de la red|cómo está la red',
  },
  alerts: { group: 'mesh', en: 'alerts|any alerts', es: 'alertas' },
  acknowledge: { group: 'approval', en: 'acknowledge|acknowledge alert|acknowledge the alert', es: 'reconocer alerta' },
  requests: { group: 'approval', en: 'requests|approvals|what is waiting', es: 'solicitudes' },
  approve: { group: 'approval', en: 'approve|approve request|approve the request', es: 'aprobar|aprobar solicitud' },
  deny: { group: 'approval', en: 'deny|deny request|deny the request', es: 'rechazar|rechazar solicitud' },

  health: { group: 'query', en: 'health|problems', es: 'salud|problemas', sentence: 'health of' },
  temperature: { group: 'query', en: 'temperature|how hot', es: 'temperatura', sentence: 'temperature of' },
  memory: { group: 'query', en: 'memory', es: 'memoria', sentence: 'memory of' },
  disk: { group: 'query', en: 'disk space|disk', es: 'disco|espacio en disco', sentence: 'disk space of' },
  load: { group: 'query', en: 'load|how busy', es: 'carga', sentence: 'load of' },
  uptime: { group: 'query', en: 'uptime', es: 'tiempo encendido', sentence: 'uptime of' },
  processes: { group: 'query', en: 'processes', es: 'procesos', sentence: 'processes of' },
  address: { group: 'query', en: 'address', es: 'dirección', sentence: 'address of' },
  updates: { group: 'query', en: 'pending updates', es: 'actualizaciones pendientes', sentence: 'pending updates of' },
  failed: { group: 'query', en: 'failed services', es: 'servicios caídos', sentence: 'failed services of' },
  logs: { group: 'query', en: 'logs', es: 'registros', sentence: 'logs of' },

  reboot: { group: 'change', en: 'reboot', es: 'reiniciar|reinicia', sentence: 'reboot' },
  shutdown: { group: 'change', en: 'shut down|shutdown|power off', es: 'apagar|apaga', sentence: 'shut down' },
  update: {
    group: 'change',
    en: 'update packages|install updates|install the updates|update the system',
    es: 'actualizar paquetes',
    sentence: 'update packages on',
  },

  slower: {
    group: 'setting',
    en: 'slower|speak slower',
    es: 'más despacio',
    adjust: ({ rate }) => ({ rate: clamp(rate - RATE_STEP, RANGES.rate) }),
  },
  faster: {
    group: 'setting',
    en: 'faster|speak faster',
    es: 'más rápido',
    adjust: ({ rate }) => ({ rate: clamp(rate + RATE_STEP, RANGES.rate) }),
  },
  moreTime: { group: 'setting', en: 'give me more time|wait longer', es: 'dame más tiempo', adjust: patience(1.5) },
  lessTime: { group: 'setting', en: 'give me less time', es: 'dame menos tiempo', adjust: patience(1 / 1.5) },
  lenient: {
    group: 'setting',
    en: 'be more lenient',
    es: 'sé más flexible',
    adjust: ({ strictness }) => ({ strictness: strictness === 'strict' ? 'normal' : 'lenient' }),
  },
  strict: {
    group: 'setting',
    en: 'be more strict',
    es: 'sé más estricto',
    adjust: ({ strictness }) => ({ strictness: strictness === 'lenient' ? 'normal' : 'strict' }),
  },
  language: {
    group: 'setting',
    en: 'speak Spanish',
    es: 'habla inglés',
    adjust: ({ language }) => ({ language: language === 'en' ? 'es' : 'en' }),
  },

  more: { group: 'control', en: 'more|tell me more|details', es: 'más|detalles' },
  repeat: { group: 'control', en: 'repeat|say that again', es: 'repite|repetir' },
  help: { group: 'control', en: 'help|what can I say', es: 'ayuda' },
  privacy: { group: 'control', en: 'what have you heard|privacy', es: 'qué has oído|privacidad' },
  stop: { group: 'control', en: 'stop|cancel', es: 'alto|cancelar' },
  mute: { group: 'control', en: 'mute|stop listening', es: 'silencio|deja de escuchar' },
} as const satisfies Record<string, Command>;

export type CommandName = keyof typeof table;
export const COMMANDS: Readonly<Record<CommandName, Command>> = table;
export const COMMAND_NAMES = Object.keys(table) as CommandName[];

export function phrasesOf(name: CommandName, language: Language): string[] {
  return COMMANDS[name][language].split('|');
}

export function labelOf(name: CommandName, language: Language): string {
  return phrasesOf(name, language)[0] ?? name;
}

/** The value of `node` that means every node. */
export const ALL_NODES = '*';

export type Request =
  | {
      readonly command: CommandName;
      readonly node?: string;
      readonly item?: { readonly id: string; readonly label: string };
    }
  /** A request that is not a short command, as a sentence for `robonet do`. */
  | { readonly command: 'sentence'; readonly text: string };

interface Words {
  readonly wake: string;
  /** Matches the wake phrase, including the other spellings that recognisers without a grammar produce. */
  readonly wakePattern: RegExp;
  readonly show: readonly string[];
  readonly articles: readonly string[];
  readonly prepositions: readonly string[];
  readonly all: readonly string[];
  /** The only phrases that select all nodes for a change. */
  readonly allExplicitly: readonly string[];
  readonly yes: readonly string[];
  readonly no: readonly string[];
  readonly numbers: readonly string[];
  /** The words from which a confirmation challenge is drawn. They are long, and sound unlike each other. */
  readonly challenge: readonly string[];
}

export const WORDS: Readonly<Record<Language, Words>> = {
  en: {
    wake: 'okay robo net',
    wakePattern: /^\W*o\.?k(?:ay)?\W+rob[oa]t?\W*nett?e?\b\W*/i,
    show: ['show', 'show me', 'what is'],
    articles: ['the'],
    prepositions: ['of', 'on'],
    all: ['all nodes', 'every node', 'everything', 'all'],
    allExplicitly: ['all nodes', 'every node'],
    yes: ['yes', 'yeah'],
    no: ['no'],
    numbers: ['one', 'two', 'three'],
    challenge:
      'bravo charlie delta foxtrot hotel india november oscar romeo sierra tango uniform victor yankee zulu'.split(' '),
  },
  es: {
    wake: 'hola robo net',
    wakePattern: /^\W*hola\W+robot?\W*net\b\W*/i,
    show: ['muestra', 'dime'],
    articles: ['el', 'la'],
    prepositions: ['de', 'en'],
    all: ['todos los nodos', 'todos'],
    allExplicitly: ['todos los nodos'],
    yes: ['si'],
    no: ['no'],
    numbers: ['uno', 'dos', 'tres'],
    challenge:
      'antonio barcelona chocolate domingo enrique francia guitarra historia lorenzo mariposa naranja portugal ulises valencia zapato'.split(
        ' ',
      ),
  },
};
