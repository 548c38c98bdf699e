/** What the mesh says, in each language. */
import type { Language, UserSettings } from '../common/settings.ts';

export function listOf(items: readonly string[], conjunction: string): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} ${conjunction} ${items.at(-1)}`;
}

const count = (number: number, one: string, many: string): string => `${number} ${number === 1 ? one : many}`;
const seconds = (ms: number): number => Math.round(ms / 100) / 10;

const en = {
  and: 'and',
  allNodes: 'all nodes',
  ready: 'Voice control is ready.',
  notUnderstood: 'I did not understand. Please say it again, or say help.',
  tooLong: 'That was too long. Please say it in fewer words.',
  help: 'Say status, alerts or requests. Say temperature, memory or disk space with the name of a node. Say reboot with a name. You can always say repeat, slower, stop, or give me more time.',
  didYouMean: (label: string) => `Did you mean: ${label}? Say yes or no.`,
  choose: (labels: readonly string[]) =>
    `Did you mean ${listOf(
      labels.map((label, index) => `${index + 1}: ${label}`),
      'or',
    )}? Say the number.`,
  whichNode: (label: string) => `Which node should I ${label}${label.includes('packages') ? ' on' : ''}?`,
  readBack: (label: string, nodes: readonly string[]) =>
    `${label}: ${count(nodes.length, 'node', 'nodes')}, ${listOf(nodes, 'and')}.`,
  challenge: (words: readonly string[]) => `To confirm, say: ${words.join(' ')}.`,
  challengeBySwitch: (words: readonly string[]) => `To confirm, select: ${words.join(' ')}.`,
  cancelled: 'Cancelled. Nothing was changed.',
  timedOut: 'The time is up. Nothing was changed.',
  challengeAgain: 'I heard only a part of that.',
  notAllNodes: 'To change every node, say: all nodes. Nothing was changed.',
  busy: 'I missed that, because I am still working. Please say it again.',
  challengeFailed: 'I did not hear the confirmation words. Nothing was changed.',
  guestRefused: 'Guests may ask, but not change anything.',
  sayMore: 'Say more for details.',
  nothingMore: 'There is nothing more.',
  nothingToRepeat: 'I have not said anything yet.',
  muted: 'The microphone is off. Press a key to turn it on.',
  englishOnly: '',
  unavailable: 'I cannot recognise speech now. Please repeat, or use the switch.',
  failed: 'That did not work.',
  dryRun: 'I would do it now, but this is a dry run.',
  notSaved: 'I could not save that, so it lasts only for this session.',
  rate: ({ rate }: UserSettings) => `I now speak at ${rate} percent.`,
  settings: ({ pauseMs, timeLimitMs, strictness }: UserSettings) =>
    `I speak English. I allow pauses of ${seconds(pauseMs)} seconds and wait ${seconds(timeLimitMs)} seconds for an answer. Strictness is ${strictness}.`,
  allFine: (nodes: number): string => (nodes === 1 ? 'The only node is fine.' : `All ${nodes} nodes are fine.`),
  someNotFine: (fine: number, others: number, names: string) =>
    `${count(fine, 'node is', 'nodes are')} fine, ${count(others, 'is', 'are')} not: ${names}.`,
  others: (number: number) => `${number} others`,
  problems: (number: number) => `The mesh has ${count(number, 'problem', 'problems')}.`,
  offline: (name: string) => `${name} does not answer.`,
  alerts: (number: number): string =>
    number === 0 ? 'There are no alerts.' : `There ${number === 1 ? 'is' : 'are'} ${count(number, 'alert', 'alerts')}.`,
  severity: { critical: 'Critical alert.', warning: 'Warning.', notice: 'Notice.' },
  nothingToAcknowledge: 'No alert needs acknowledging.',
  acknowledged: 'The alert is acknowledged.',
  requests: (number: number): string =>
    number === 0 ? 'Nothing is waiting for approval.' : `${count(number, 'request is', 'requests are')} waiting.`,
  approved: 'You approved it.',
  denied: 'You denied it.',
  waitingForQuorum: (given: number, needed: number) =>
    `The request has ${given} of the ${needed} approvals that it needs. Nothing happens until it has them all.`,
  started: 'The request is approved and under way.',
  done: 'Done.',
  privacy: (nodes: readonly string[], server: string | null, records: number) =>
    `I store no audio and no transcripts. Speech goes only to ${listOf([...nodes, ...(server === null ? [] : [`the speech server at ${server}`])], 'and') || 'this machine'}. I keep the last ${records} requests for changes, as text.`,
  menu: {
    query: 'ask about nodes',
    change: 'change nodes',
    approval: 'approvals',
    setting: 'settings',
    phrases: 'my phrases',
    sentences: 'other sentences',
    features: 'services and data',
  },
  back: 'back',
  pressToStart: 'press to open the menu',
  cancel: 'cancel',
  finish: 'finish',
  exit: 'exit',
  range: (first: string, last: string) => `${first} to ${last}`,
};

export type Messages = typeof en;

const es: Messages = {
  and: 'y',
  allNodes: 'todos los nodos',
  ready: 'El control por voz está listo.',
  notUnderstood: 'No he entendido. Repítelo, por favor, o di ayuda.',
  tooLong: 'Ha sido demasiado largo. Dilo con menos palabras, por favor.',
  help: 'Di estado, alertas o solicitudes. Di temperatura, memoria o disco con el nombre de un nodo. Di reiniciar con un nombre. Siempre puedes decir repite, más despacio, alto, o dame más tiempo.',
  didYouMean: (label) => `¿Quieres decir: ${label}? Di sí o no.`,
  choose: (labels) =>
    `¿Quieres decir ${listOf(
      labels.map((label, index) => `${index + 1}: ${label}`),
      'o',
    )}? Di el número.`,
  whichNode: (label) => `¿En qué nodo quieres ${label}?`,
  readBack: (label, nodes) => `${label}: ${count(nodes.length, 'nodo', 'nodos')}, ${listOf(nodes, 'y')}.`,
  challenge: (words) => `Para confirmar, di: ${words.join(' ')}.`,
  challengeBySwitch: (words) => `Para confirmar, elige: ${words.join(' ')}.`,
  cancelled: 'Cancelado. No se ha cambiado nada.',
  timedOut: 'Se acabó el tiempo. No se ha cambiado nada.',
  challengeAgain: 'Solo he oído una parte.',
  notAllNodes: 'Para cambiar todos los nodos, di: todos los nodos. No se ha cambiado nada.',
  busy: 'No lo he oído, porque sigo trabajando. Repítelo, por favor.',
  challengeFailed: 'No he oído las palabras de confirmación. No se ha cambiado nada.',
  guestRefused: 'Los invitados pueden preguntar, pero no cambiar nada.',
  sayMore: 'Di más para oír los detalles.',
  nothingMore: 'No hay nada más.',
  nothingToRepeat: 'Todavía no he dicho nada.',
  muted: 'El micrófono está apagado. Pulsa una tecla para encenderlo.',
  englishOnly: 'Una parte solo está disponible en inglés.',
  unavailable: 'Ahora no puedo reconocer la voz. Repítelo, por favor, o usa el pulsador.',
  failed: 'No ha funcionado.',
  dryRun: 'Lo haría ahora, pero esto es solo una prueba.',
  notSaved: 'No he podido guardarlo, así que solo vale para esta sesión.',
  rate: ({ rate }) => `Ahora hablo al ${rate} por ciento.`,
  settings: ({ pauseMs, timeLimitMs, strictness }) =>
    `Hablo español. Permito pausas de ${seconds(pauseMs)} segundos y espero una respuesta ${seconds(timeLimitMs)} segundos. Mi criterio es ${{ lenient: 'flexible', normal: 'normal', strict: 'estricto' }[strictness]}.`,
  allFine: (nodes) => (nodes === 1 ? 'El único nodo está bien.' : `Los ${nodes} nodos están bien.`),
  someNotFine: (fine, others, names) => `${count(fine, 'nodo está', 'nodos están')} bien, ${others} no: ${names}.`,
  others: (number) => `${number} más`,
  problems: (number) => `La red tiene ${count(number, 'problema', 'problemas')}.`,
  offline: (name) => `${name} no responde.`,
  alerts: (number) => (number === 0 ? 'No hay alertas.' : `Hay ${count(number, 'alerta', 'alertas')}.`),
  severity: { critical: 'Alerta crítica.', warning: 'Advertencia.', notice: 'Aviso.' },
  nothingToAcknowledge: 'No hay ninguna alerta que reconocer.',
  acknowledged: 'La alerta está reconocida.',
  requests: (number) =>
    number === 0
      ? 'No hay solicitudes pendientes.'
      : `Hay ${count(number, 'solicitud pendiente', 'solicitudes pendientes')}.`,
  approved: 'La has aprobado.',
  denied: 'La has rechazado.',
  waitingForQuorum: (given, needed) =>
    `La solicitud tiene ${given} de las ${needed} aprobaciones necesarias. No pasará nada hasta que las tenga todas.`,
  started: 'La solicitud está aprobada y en marcha.',
  done: 'Hecho.',
  privacy: (nodes, server, records) =>
    `No guardo audio ni transcripciones. La voz solo llega a ${listOf([...nodes, ...(server === null ? [] : [`un servidor de voz en ${server}`])], 'y') || 'esta máquina'}. Conservo como texto las últimas ${records} peticiones de cambios.`,
  menu: {
    query: 'preguntar por nodos',
    change: 'cambiar nodos',
    approval: 'aprobaciones',
    setting: 'ajustes',
    phrases: 'mis frases',
    sentences: 'otras frases',
    features: 'servicios y datos',
  },
  back: 'volver',
  pressToStart: 'pulsa para abrir el menú',
  cancel: 'cancelar',
  finish: 'terminar',
  exit: 'salir',
  range: (first, last) => `de ${first} a ${last}`,
};

export const MESSAGES: Readonly<Record<Language, Messages>> = { en, es };
