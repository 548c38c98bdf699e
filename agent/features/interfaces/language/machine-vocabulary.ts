/** The orders for machines, and the sentences about machines for speech recognisers. The questions are in query-vocabulary.ts. */

export const UPDATE = '(update|upgrade|patch)';
const UPDATES =
  '[all] [latest|pending|available|new|outstanding|any] [package|system|software|os|apt] (updates|upgrades|patches)';
const PUSH = '(push|put|upload|copy|send|deploy|transfer|distribute|place)';
const FETCH = '(fetch|get|download|grab|pull|retrieve|collect|copy|bring) [me] [copy of] [file]';
const COPY = '(copy|sync|back up|backup|mirror|replicate|send|transfer) [all] [new]';

/**
 * The sentence templates of each action on nodes. The first match that parses wins.
 * Slots: `nodes` is a set of nodes, `place` is such a set after a preposition, and `names` and `source` are node names.
 * `service` and `package` are a word that may name a service or package, `known` is a common service, and `word` is any
 * word. `here` is a local path and `there` a path on a node.
 */
export const ORDER_TEMPLATES: Readonly<Record<string, readonly string[]>> = {
  'restart-service': [
    '(restart|bounce) (service|daemon|unit) {word} {place}',
    '(restart|bounce) {word} (service|daemon) {place}',
    '(restart|bounce) {service} [services] {place}',
    '(restart|bounce) {known} [server] {place}',
    '(restart|bounce) {known} {names}',
    '(restart|bounce) {names} {known} [service]',
    '{names} (restart {known}|{known} restart)',
    '{known} (restart [on] {names}|[on] {names} restart)',
    'give {known} {place} restart',
  ],
  reboot: [
    '(turn|switch|power) {nodes} off and [back] on [again]',
    '([soft] reboot|restart|bounce|power-cycle|power cycle) {nodes}',
    'a (reboot|restart) of {nodes}',
    'get {nodes} (rebooted|restarted)',
    '(do|perform) (reboot|restart) {place}',
    'give {nodes} [quick] (reboot|restart)',
    '{names} (reboot|restart)',
  ],
  shutdown: [
    '(shutdown|poweroff|halt|(shut|power) down|(turn|switch|power|shut) off) {nodes}',
    '(shut|power|bring|take) {nodes} down',
    '(bring|take) down {nodes}',
    'take {nodes} offline',
    'a shutdown of {nodes}',
    '(turn|switch|power|shut) {nodes} off',
    '{names} (shutdown|poweroff|(shut|power) down|(turn|switch|power) off)',
  ],
  'update-packages': [
    `${UPDATE} [all] [outdated] (packages|software|system|os|operating system) {place}`,
    `${UPDATE} (package {word}|{word} package|{known}) {place}`,
    `${UPDATE} everything on {nodes}`,
    `${UPDATE} {names} (packages|software)`,
    `${UPDATE} packages {names}`,
    `(install|apply|run|do|perform) ${UPDATES} {place}`,
    'install (latest|newest) (packages|software) {place}',
    '(run|do|perform) [full] [system|package|software|apt|apt-get] (update|upgrade) {place}',
    '[run|do] (apt|apt-get) (upgrade|full-upgrade|dist-upgrade) {place}',
    '(apt|apt-get) upgrade {nodes}',
    `${UPDATE} {nodes}`,
    '(bring|get) {nodes} (up to date|updated|upgraded|patched)',
    '{names} (update|upgrade) [packages]',
  ],
  'run-skill': ['(run|execute) (skill {word}|{word} skill) {place}', '(run|execute) {skill} {place}'],
  'run-script': [
    '(run|execute|launch) script {file} {place}',
    '(run|execute|launch|start|kick off) {here} [script] {place}',
    '(run|execute) {here} {names}',
    '[have] {names} run {here}',
  ],
  'fetch-file': [
    `${FETCH} {there} (from|off [of]) {nodes} [to here|here]`,
    '(fetch|download|grab|retrieve) [file] {there} [on] {names}',
    '(fetch|get|download|grab|retrieve) {names} {there}',
  ],
  'push-file': [
    `${PUSH} [local] [file] {file} [over] (to|at|as|into) {there} {place}`,
    `${PUSH} [local] [file] {file} [over] (to|on|onto) {nodes} (as|at|to|under) {there}`,
    `${PUSH} [local] [file] {file} to {names} {there}`,
  ],
  'copy-folder': [
    `${COPY} {folder} [over] (from|of|on|off) {source} [over] (to|onto) {names}`,
    `${COPY} {source} {folder} [over] (to|onto) {names}`,
    `${COPY} {folder} [over] (to|onto) {names} from {source}`,
    `${COPY} {folder} {source} to {names}`,
    '{folder} [from] {source} to {names} copy',
  ],
};

export const SPOKEN_QUESTIONS: readonly string[] = [
  '[mesh] status',
  '(is everything|is everyone|are all [the] (nodes|machines)|is the mesh) (okay|all right|fine|healthy|working)',
  '[is] [there] (anything|something) (broken|wrong)',
  '[are there|do we have] any (problems|issues|errors|warnings) [on [the] {node}]',
  'how are things [going]',
  '(check|how are|how full are) the disks',
  '(who is|are all the (nodes|machines)) (online|up)',
  '(give me|run) a (status report|health check)',
  'how (is (everything|the mesh)|are the (nodes|machines)) [doing]',
  '(how is [the] {node} doing|is [the] {node} (up|down|alive|all right|healthy))',
  '(is (anything|any node|anyone)|are any nodes|who is|which (machines|ones) are) (offline|down|hot|busy)',
  '[what is the|tell me the|give me the] {topic} (of|on|for) the {node}',
  'how (hot|warm|full|busy) (is the {node}|are the (nodes|machines))',
  'how much (memory|ram|space|disk space) (does [the] {node} have [left|free]|is (free|left|used) on [the] {node})',
  '(is [the] {node}|is anything|are we) running (out of|low on) (space|disk space|memory)',
  'what is (running|using the memory) on [the] {node}',
  'which (machine|one) is the {superlative}',
  '(which node|which machine|who) has the (most|least) free (memory|space)',
  '(are there any updates|(does anything|do any nodes) need updating)',
  '(what is wrong|any problems) [with {node}]',
  '(how is|check) [the] {node}',
  '[show [me] [the]|what is the|check [the]] {topic} [(of|on) ({node}|all nodes)]',
  '{node} ({topic}|okay|{state})',
  '[show] {topic} {node}',
  'how (hot|full|busy) is {node}',
  'how much (memory|disk space) is (free|left) [on [the] {node}]',
  'how long has [the] {node} been (up|running)',
  'is [the] {node} ({state}|okay|online)',
  '(which|how many) nodes are [not] {state}',
  '(which|how many) nodes are (online|offline)',
  '(which node is the {superlative}|[show] [the] {superlative} node)',
  'which nodes are hotter than {tens} degrees',
  'which disks are more than {tens} percent full',
  '(which services [have] failed|failed services|any updates|pending updates) [on {node}]',
  'is {service} running [on {node}]',
  '[run a] security scan [on ({node}|all nodes)] [and report anomalies]',
];
const ALL = '(all [the] (nodes|machines)|every (node|machine))';
export const SPOKEN_ORDERS: readonly string[] = [
  `(reboot|restart|(shut|power) down|(turn|power|switch) off) ([the] {node}|${ALL}|all nodes except {node})`,
  '((shut|power) [the] {node} down|(turn|switch|power) [the] {node} off)',
  'restart {service} on ([the] {node}|all nodes)',
  `((update|upgrade) [[the] (packages|system|software) on]|install [the] [latest|system] updates on) ([the] {node}|${ALL})`,
  '{node} reboot',
];
