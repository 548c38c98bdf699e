/**
 * Rewrites an indirect request (a desire, a complaint, or an order with words such as "gently") as a direct request.
 * Pure.
 */
import type { Utterance } from './courtesy.ts';
import type { Known } from './reason.ts';
import { KIND_OF_APP } from './rewrite-rules.ts';
import { rewritesOf } from './rewrite.ts';
import { textOf } from './tokenize.ts';
import { anyOf, BYSTANDERS, MANNERS, TEMPORARY } from './word-classes.ts';

const MANNER = new RegExp(
  `(?:,? (?:${anyOf(MANNERS)}|for (?:my|our|the) ${anyOf(BYSTANDERS)}))+$|(?<=^|\\ban? )(?:quick|manual|clean|proper|little|extra|full|gentle|graceful|safe|one-off|immediate) `,
  'g',
);
const WANTED = '(?:i want|get|have|make|put|bring)';
const SEEKING =
  anyOf(`is there, are there, do you have, have you got, do you know, got, find, find me, recommend, suggest, search for,
  install, add, set up, set me up with, get me, give me, can i (?:get|install|have), look for, looking for, i am looking for, i am after, i want, what is, what can i use as, show me`);
const GOOD = '(?:(?:an?|any|some|good|decent|nice|simple|self-hosted) )*';
const CATALOGUE = '(?:the )?(?:app )?(?:catalog|catalogue|app store)';
const IN_CATALOGUE = `(?: (?:in|from) ${CATALOGUE}| (?:that )?i (?:can|could) (?:install|use|run)| available| to install)?`;
const NO_PURPOSE = anyOf('me, us, i, we, is, are, has, have, be, do, needs?, looks?, worry, deal, sort out');
const PASSIVES = [
  /^(?<object>(?:the |my )?[\w-]+) can be (?<verb>\w+ed)$/,
  /^get (?<object>.+?)(?<! be) (?<verb>\w+ed)(?<rest> .+)?$/,
  /^(?<object>(?:the |my )?(?!(?:any|every|some|no)(?:thing|body|one))[\w-]+(?: pi)?) needs (?:to be )?(?<verb>\w+(?:ed|ing))(?<rest> .+)?$/,
];
const TAKING_DOWN = '(?:reboot|restart|unplug|pull the plug on|(?:turn|switch|power|shut) (?:off|down))';
const ORDERLY_STOP = '(?:reboot|restart|shut down)';
const CHANGING_NODES =
  '(?:reboot|restart|update|upgrade|patch|(?:shut|power|turn|switch)(?: down| off)?|\\w+ .*(?:updates|upgrades?|packages|os) on)';
const TROUBLE = new RegExp(
  `\\b${anyOf(`50\\d, 404, bad gateway, blank page, white screen, error page, an error, timing out, times out, timed out, spinning, spins,
    refus\\w+, nothing loads, slow, sluggish, not (?:get|log) (?:in|into|on|onto|to), not (?:load|open|respond|answer|work|sync|connect|reach|access)\\w*`)}\\b`,
);

/**
 * Rewrite rules, as [pattern, direct request]. A pattern is matched against the sentence without polite phrases and
 * contractions, in which a desire begins with "i want".
 */
const CONSTRUCTIONS: readonly (readonly [pattern: string, request: string])[] = [
  // The state that is wanted.
  ['(?:i want|get) (.+?) (?:to be )?backed up', 'back up $1'],
  ['(?:i want|get) (.+?) (?:to be )?up to date', 'update $1'],
  [
    `${WANTED} (.+?) (?:back on|back up|back online|up|running|working|going|switched on|turned on|up and running)`,
    'start $1',
  ],
  ['i want (.+?) (?:(?:switched|turned|powered) off|off|shut down|offline)', 'shut down $1'],
  ['bring (\\S+|the \\S+) back|(?:revive|unstop|bring back|run) (.+)|(\\S+) (?:back )?on', 'start $1$2$3'],
  ['(?:i|we) do not (?:need|want) (.+) (?:running|on)(?: any ?more| at the moment| for now)?', 'stop the app $1'],
  ['(?:i|we) do not (?:need|want) (.+) installed(?: any ?more)?|((?:the )?\\S+) can go', 'uninstall $1$2'],
  ['give (.+) a (?:kick|fresh start|nudge|bounce|poke|power cycle)|(?:unstick|unfreeze) (.+)', 'restart $1$2'],
  [
    '(?:empty|clear out|(?:move|get|take|clear|migrate|shift) (?:everything|(?:all )?(?:the |my )?(?:apps|stuff|work|services)) (?:away from|off of|off|from)) (.+)',
    'drain $1',
  ],
  [
    '(?:take|cross|remove|delete|drop) (.+) (?:off|from) (?:the|my) (?:node )?(?:list|network|setup)|(?:forget about|drop|delete) ((?:the )?\\S+(?: node)?)',
    'forget $1$2',
  ],
  [
    '(?:which (?:one|node|box|board) is (.+),|make (.+?)) (?:make it )?(?:blink|flash)(?: it| its \\w+)?|(?:help me find|identify) (.+?)(?: (?:with|by) its \\w+)?',
    'blink $1$2$3',
  ],
  ['(?:can|could) (.+) (?:go|run|live) on (.+)', 'move $1 to $2'],
  [
    '(?:put|get|bring) (.+) back(?: where it was| in (?:the )?\\S+| from the \\w+)?|(?:can|could) (?:i|we) (?:get|have) (.+) back',
    'restore the file $1$2',
  ],
  [
    `(${CHANGING_NODES}) (?:all (?:of )?)?(?:the|my|our) (?:nodes|machines)( off| down)?|(.+ on) all of them`,
    '$1$3 all nodes$2',
  ],
  ['(?:go ahead|proceed|carry on) with (?:the )?(.+) (update|upgrade|restart|reboot|rollback)', '$2 $1'],
  ['(undo|revert|roll back) (?:yesterday|today|last night|this morning) (.*(?:update|upgrade).*)', '$1 the last $2'],
  ['(?:update|upgrade) (?:robonet|the agents?)(?: itself)?', 'update the agent on all nodes'],
  [
    '(?:save|copy) (?:everything|my \\w+) to the (?:usb|backup|external)(?: disk| drive)?|backup(?: everything| all)?(?: now)?|back up|back it all up|(?:run|start|do) (?:tonight|today) backup(?: early)?',
    'back up now',
  ],
  ['((?:(?:do|run|make|take|start) .*backup|back .*up).*?) (?:today|before the .+)', '$1'],
  [
    '(?:restore (?:from )?(?:the|my|a) backup to (?:see|check|make sure)|(?:do|run) a (?:practice|trial|dry run|dummy) restore)\\b.*',
    'test the backup',
  ],
  ['(?:take|get) (.+) off (?:the|my) (?:mesh|cluster)', 'remove $1'],
  ['(?:an? )?(?:backup|restore) drill(?: now)?', 'test the backup'],
  ['time for (an? (?:\\w+ )?backup)', 'make $1'],
  ['put (.+) on (?:hold|pause|ice)', 'pause $1'],
  ['i want (?:rid of (.+)|(.+) gone)', 'uninstall $1$2'],
  ['(?:i want|give me) (.+) back', 'bring back $1'],
  ['(?:get|make) (.+) ready (?:to (?:be )?|for )(?:unplug|remov|mov)\\w*', 'drain $1'],
  ['(?:let|have) (.+) (?:take|accept|get|do) (?:work|tasks|jobs|apps)', 'undrain $1'],
  [
    '(?:i want (?:try |try out |use )?|try out |try |get me |spin up |grab |download |download and install )(\\S+)|give (\\S+) a (?:try|go|spin|shot)',
    'install $1$2',
  ],
  ['(?:put|run|host) (.+) (?:on|onto) (.+)', 'move $1 to $2'],
  ['(?:put|run|host|get|i want) (.+?)(?: running)? (?:on|onto) (.+)', 'install $1 on $2'],
  [
    '(?:get|i want) (.+) (?:set up|running|going|up and running|installed)|(?:get|grab|download) (.+) from the \\w+(?: store| catalog| catalogue)?',
    'install $1$2',
  ],
  ['(?:get|take|fish|pull) (.+) (?:back )?(?:out of|from) the (?:trash|bin|recycle bin)', 'restore the file $1'],
  [
    '(?:keep|add|make|put|create|set up) an? (?:standby|second|spare|extra)(?: copy)? (?:of|for) (.+?)(?: on .+)?|give (.+) (?:an?|another|\\d) (?:second |more )?standby.*',
    'standbys of $1$2',
  ],
  ['(?:replicate|mirror) (.+?)(?: (?:to|on|onto) .+)?', 'standbys of $1'],
  ['((?:install|set up) \\S+) for (?:my |the |our )?[a-z]+(?: [a-z]+)?', '$1'],
  ['what (?:does|did|is) (.+) (?:run|host|hosting|do|for)', 'what is running on $1'],
  ['can (?:i|we|the \\w+|my \\w+|people) (?:still )?use (.+)', 'status of $1'],
  [
    'why (?:will|does|is|can) (?:not (.+)|(.+) not) (?:load|open|start|work|respond|answer|connect|come up)(?:ing)?',
    'status of $1$2',
  ],
  [
    '(?:copy|save|send|put|download|pull) (.+) (?:(?:down )?(?:to|on|onto) (?:my|this) (?:laptop|computer|machine|pc|desktop)|here)',
    'download the stored file $1',
  ],
  ['put (\\S+) on', 'install $1'],
  ['(?:what|which) (\\S+) (?:are (?:there|stored|saved|on the \\w+)|do i have|have i got)', 'list stored files in $1'],
  ['stop (.+?) (?:from )?running', 'stop $1'],
  ['(?:have (.+) run|(.+) should (?:live|run)) on (.+)', 'move $1$2 to $3'],
  ['send (.+) over to (.+)', 'move $1 to $2'],
  ['(?:move|put|throw) (.+) (?:to|in|into) the (?:trash|bin)', 'delete the file $1'],
  [
    '(.+) can (?:take|run|have) (?:work|apps)|(?:end|finish|cancel) (?:the )?(?:maintenance|drain)(?: mode)? (?:on|of|for) (.+)',
    'undrain $1$2',
  ],
  ['(?:run|do|start) a (?:recovery )?drill', 'test the backup'],
  ['(?:give|send|hand) me (.+ (?:file|photo|document)|\\S+\\.\\w+)', 'download the stored file $1'],
  [
    '(?:do|does|would|will|could|can) (?:(?:my|the) backups? (?:\\w+ly )?restore|i (?:\\w+ly )?restore from (?:this|my|the) backups?)',
    'did the restore test pass',
  ],
  [
    '(?:what|which)(?: files)? (?:can i (?:still )?(?:recover|undelete|get back)|(?:did|have) i (?:thrown? (?:away|out)|bin|trash))',
    'which files were deleted',
  ],
  ['is (.+) (?:done|finished|still) (?:updating|restarting|starting|moving)(?: yet)?', 'status of $1'],
  [
    '(?:will|does) (.+?) (?:(?:get |be )?updated?|(?:get|install|pick up) (?:updates|new \\w+))(?: tonight| automatically| by itself| itself| on its own)?',
    'show the automatic updates of $1',
  ],
  [
    'is there an? (?:older|earlier|previous) (?:(\\S+) version|version of (.+?))(?: (?:to|i can|i could) \\w+ back to)?',
    'list the versions of $1$2',
  ],
  ['(?:would|will) i lose (.+) if (?:its|an?|the) .+', 'where is the data of $1'],
  ['(?:which \\w+|who|what) (?:is|has) (?:the (?:ip|address) )?\\d+(?:\\.\\d+){3}', 'addresses of all nodes'],
  ['what (?:should i|do i need to) (?:fix|look at|do|worry about)(?: first)?', 'is everything ok'],
  [
    `(?:which|what) app ((?:block|stream|play|manage|sync)s [a-z ]+)|any ([a-z -]+ ${KIND_OF_APP}s?)|is there an? self.hosted ([a-z -]+)`,
    'find an app for "$1$2$3"',
  ],
  ['does the (?:store|shop) have (\\S+)', 'describe the app $1'],
  ['try (an? (?:test|restore|backup) \\w+)', 'do $1'],
  // An order as a noun, a permission or a need.
  ['(?:an? )?(restart|reboot|update|upgrade|rollback|shutdown) of (.+)', '$1 $2'],
  ['(?:you (?:can|may)|go on,?|go and) (.+)', '$1'],
  [
    '(?:install|apply|run) (?:the )?(?:(.+) (?:update|upgrade)s?|(?:update|upgrade)s? (?:for|to|of) (.+))',
    'update $1$2',
  ],
  [
    '(?:install|apply) (.+?) (?:pending|waiting|outstanding|available) (?:updates|upgrades|patches)',
    'update the packages on $1',
  ],
  // What the order does anyway.
  ['(?!.* (?:and|then) )([^,]+) first', '$1'],
  [`((?:stop|pause|disable|shut|turn|switch|take) .+?),? ${anyOf(TEMPORARY)}`, '$1'],
  [
    '(stop|remove|delete|uninstall|update) (?:the )?([\\w-]+)(?: app)?,? (?:but|and) (?:keep|leave) (?:its|the|my) data(?: alone)?',
    '$1 the app $2',
  ],
  // Standing orders.
  [
    '(?:i want|make|let|have|set) (.+?) (?:to )?(?:auto.?update|(?:update|(?:stay|be kept) (?:up to date|updated)) (?:itself|themselves|automatically|on its own|by itself))(?: automatically)?(?: at night| overnight)?',
    'turn on automatic updates for $1',
  ],
  ['keep (.+) (?:patched|updated|up to date)(?: automatically)?', 'turn on automatic updates for $1'],
  ['(?:no more|i want no|i do not want(?: any)?) (auto\\S* ?update\\S* .+)', 'turn off $1'],
  [
    '(?:stop|keep|prevent) (.+?) (?:from )?(?:auto.?updating|updating (?:itself|automatically|on its own|by itself))',
    'turn off automatic updates for $1',
  ],
  [
    '(?:do not|i do not want) (?:auto.?update (.+?)|(.+?) (?:to auto.?update|(?:to update|updating) (?:itself|automatically|by itself|on its own)))(?: any ?more)?',
    'turn off automatic updates for $1$2',
  ],
  [
    'make (.+?)(?: updates)? automatic|(?:have|let|make) (.+) (?:install|get) (?:their |its )?(?:own )?(?:security )?updates (?:automatically|by \\w+)',
    'turn on automatic updates for $1$2',
  ],
  // What a change would affect.
  [
    `(?:what (?:happens|would happen|will happen|breaks)|(?:will|would|does) anything (?:break|stop|go down)|(?:will|would|do) i lose (?:anything|data)|what) (?:if|when) (?:i|we) ${ORDERLY_STOP} (.+)|(?:is it|would it be) (?:safe|ok|okay|fine|alright) (?:to|if i) (?:reboot|restart) (.+?)(?: for .+)?`,
    'what happens if $1$2 has a planned outage',
  ],
  [
    `(?:what (?:happens|would happen|will happen|breaks)|(?:will|would|does) anything (?:break|stop|go down)|(?:will|would|do) i lose (?:anything|data)|what) (?:if|when) (?:i|we) ${TAKING_DOWN} (.+)`,
    'what happens if $1 fails',
  ],
  [
    'does it matter (?:that|if) (.+) is \\w+|(?:does|did) anything (?:\\w+ )?(?:depend|rely) on (.+)|what is affected by (.+) being \\w+|do i (?:still |really )?need (.+)',
    'what happens if $1$2$3$4 fails',
  ],
  [
    '(?:will|would|does|can) (.+) (?:survive|cope with|cope|(?:still )?work|keep \\w+ing) (?:losing |without |if )?(.+?)(?: dying| failing| going down| dies| died| fails| goes down)?',
    'will $1 survive if $2 fails',
  ],
  [
    'if (.+?) (?:dies|died|fails|failed|breaks|goes down),? (?:will|would|does|do|is|what) .+',
    'what happens if $1 fails',
  ],
  [
    '(?:can|could|how many|what) .*\\b(?:los(?:e|ing) (?:another|one more|a second)|(?:another|one more|a second) (?:node |one )?(?:fail|die|dying|go)|nodes (?:can|could) (?:fail|die|go|(?:i|we) (?:afford to )?lose)).*',
    'do we have a quorum',
  ],
  ['(?:would|will|could|can) (?:i|we) (?:get (.+) back|(?:restore|recover) (.+)) if .+', 'is $1$2 backed up'],
  [
    '(?:should (?:i|we)|do (?:i|we) (?:need|have) to|is it time to) (?:update|upgrade|patch) (.+)|(?:check|see) (?:if|whether) (.+) can be up(?:dat|grad)ed',
    'is $1$2 up to date',
  ],
  ['how far back can (?:i|we) \\w+ (?:back |with )?(.+)', 'oldest snapshot of $1'],
  [
    '(?:who|what|which \\w+|is anything|is something) (?:is )?(?:already |still |else )?(?:using|uses|has|on|listening on|listens on|running on) (\\d{2,5})|is (?:port )?(\\d{4,5}) .+',
    'which app uses port $1$2',
  ],
  ['is (.+?) an? (?:raspberry )?pi (?:\\d|zero).*', 'what model is $1'],
  [
    '(?:will|am|is|are) (?:i|we|(.+?)) (?:going to |about to )?(?:run out of (?:disk |storage )?(?:space|storage|room|disk)|fill up).*',
    'disk space $1',
  ],
  [
    '(?:give me |show me )?(?:the |a |my )?(week|month)ly (?:summary|report|recap|check.?up|check|overview)',
    'summarize the last $1',
  ],
  [
    `(?:is it|would it be) (?:safe|ok|okay|fine|alright) (?:to|if i) ${TAKING_DOWN} (.+?)(?: for .+)?`,
    'what happens if $1 fails',
  ],
  [`can (?:i|we) ${TAKING_DOWN} (.+) (?:without \\w+ing|for)(?: \\w+)*`, 'what happens if $1 fails'],
  [
    'what (?:(?:would|will) )?(?:stops?|breaks?|go(?:es)? down)(?: working)? (?:if i (?:pull(?:ed)? the plug on|unplug(?:ged)?|lose|lost)|without) (.+)',
    'what happens if $1 fails',
  ],
  [
    `(?:will|would|does) (.+) (?:stay up|keep (?:running|working)|survive|still work|be ok) (?:if|when|while) i ${TAKING_DOWN} (.+)`,
    'will $1 survive if $2 fails',
  ],
  [
    '(?:did|have) (?:i|we) (?:ever |already )?(?:removed?|(?:un)?install(?:ed)?|deleted?|set up) (.+)|was (.+?)(?: ever)? installed',
    'is $1$2 installed',
  ],
  ['when (?:will|does|is) (.+?) (?:next )?(?:be |get )?updated?(?: next)?', 'show the automatic updates of $1'],
  ['can (.+) be (?:recovered|restored|undeleted)', 'versions of the file $1'],
  ['(?:has|is) (?:there )?a new(?:er)? (.+?) (?:come out|been released|out|available)', 'is $1 up to date'],
  [
    'why (?:can not i|can i not) (?:log in to|log into|get in to|get into|connect to|get on to|get to|open|reach|access|see|use|load) (.+)',
    'status of $1',
  ],
  [
    'can (?:i|we) (?:still )?(?:roll back|downgrade) (.+)|what version was (.+?) (?:on |running )?before',
    'list the versions of $1$2',
  ],
  ['(?:would|will|does) (?:a |the )?restore (?:\\w+ly )?work', 'did the restore test pass'],
  ['(?:do (?:i|we) have|have (?:i|we) got) ([\\w-]+[^s\\W])', 'is $1 installed'],
  // A need that an app may meet.
  [
    `(?:${SEEKING} )?${GOOD}(?:apps?|something|anything|tools?|software|alternatives?|replacement) (?:for|(?<!anything )to(?= \\S+ )|(?<=alternatives? )to|like|(?:that )?i (?:can|could) (?:use|install|run) (?:to|for)|that can|that|which) (?!${NO_PURPOSE}\\b)([a-z -]+?)${IN_CATALOGUE}`,
    'find an app for "$1"',
  ],
  [
    `${SEEKING} (?=an? |any |some )${GOOD}(?:([a-z -]+) (?:apps?|tools?)|([a-z -]+ ${KIND_OF_APP}s?))${IN_CATALOGUE}(?: for [a-z ]+)?`,
    'find an app for "$1$2"',
  ],
  [`(?:does ${CATALOGUE} (?:have|offer|list)|search ${CATALOGUE} for) ${GOOD}([a-z -]+)`, 'find an app for "$1"'],
  [`(?:${SEEKING}|is) ${GOOD}([a-z -]+?) (?:in ${CATALOGUE}|available to install)`, 'find an app for "$1"'],
  [
    `(?:what|which) (?:([a-z -]+) apps|([a-z -]+ ${KIND_OF_APP}s)) (?:are there|are available|can i install|do you have)`,
    'find an app for "$1$2"',
  ],
  [
    `(?:what (?:can|could|should) i (?:use|install|run)|what (?:is there|is available|have you got|do you (?:have|recommend))|(?:i want|is there) (?:somewhere|a place|a way)|which apps? (?:can i use|is good)) (?:to|for) ([a-z -]+)`,
    'find an app for "$1"',
  ],
  [
    '(?:i want|how (?:can|do) i|can i) ((?:block|stream|watch|host|self-host|manage) [a-z -]+?)(?:, (?:what|any|is there|got) .+)?',
    'find an app for "$1"',
  ],
  [
    '(?:do you (?:have|offer)|have you got|can (?:i|we) install) ([a-z-]+(?: [a-z]+)?)|can (?:i|we) (?:get|run) ([a-z -]+?) (?:on )?(?:here|this|the mesh|my nodes)',
    'find an app for "$1$2"',
  ],
  [
    '(?:what|which)(?: other| kinds? of| sorts? of)? apps (?:do you (?:offer|have)|can i (?:get|add|choose from))',
    'search the catalogue',
  ],
  // A worry without a subject.
  [
    '(?:(?:is there )?(?:anything|something)(?: that)? (?:(?:i|we) (?:should|need to|have to|ought to)|to|for me to)|should (?:i|we)|do (?:i|we) (?:need|have) to) (?:be )?(?:look at|looking at|worr\\w+|concerned|fix|deal with|sort out|check|know|report)(?: about)?(?: anything)?',
    'is everything ok',
  ],
  ['(?:is|are) (.+) (?:all )?there|(?:see|any (?:sign of|word from|news of)) (.+)', 'is $1$2 online'],
  ['(?:free|used|remaining) (?:space|room) (?:in|of|on) (.+)', 'how much space is left in $1'],
  ['roll call|head ?count', 'which nodes are online'],
  [
    'why is (?:the )?(?:status|mesh|dashboard) (?:not \\w+|red|yellow|orange|degraded|unhappy|complaining)',
    'what is wrong',
  ],
];
const PATTERNS = CONSTRUCTIONS.map(([pattern, request]) => [new RegExp(`^(?:${pattern})$`), request] as const);

const POLITE_WISH =
  /^(?:can|could) (?:i|we) (?=get .+ off \S+$|(?:get|have) .+ (?:back on|back up|running again)$|(?:get|have) an? (?:reboot|restart) of )/;
const WANTED_STATE =
  /^have .+ (?:again|run on .+)$|^(?!wh|any)(?:the )?\S+ (?:can be \w+ed|needs re\w+ing|should (?:live|run) on .+)$/;
const ORDER_WITH_ASKING_VERB =
  /^(?:get \w+ backup \w+|get .+ (?:off|away from) .+|(?:everything|all \w+) off .+|get \S+ \w+ed\b.*|(?:get|have|time for) an? (?:\w+ )?snapshot .+|grab the new.+|(?:check|make sure) .*backups? (?:\w+ restorable|can be restored)|go (?:run|do) .+|do a (?:test restore|restore test) .+|do the \S+ up(?:grade|date)|have \S+ (?:host|run) .+|give \S+ its .+|auto\S* ?updates? off for .+)$/;

/**
 * Whether the sentence may ask for a state or a thing, although it has the words of a question about it: "I want the
 * wiki off", "I need a snapshot".
 */
export function statesWish(utterance: Utterance | undefined): boolean {
  const text = textOf(utterance?.words ?? []);
  const isWish = utterance?.isWish === true && !/^(?:see|know|check|ask|find)\b/.test(text);
  return isWish || POLITE_WISH.test(text) || WANTED_STATE.test(text) || ORDER_WITH_ASKING_VERB.test(text);
}

/**
 * Returns the direct requests that the sentence may mean, likeliest first. A question keeps its question mark, so it
 * never becomes an order.
 */
export function directRequests(
  { words, isQuestion, isWish, allowsGerund }: Utterance,
  known: Known,
): readonly string[] {
  const [first = '', ...rest] = words.map(({ text, raw }) => (/\w[./]\w|\//.test(text) ? raw : text));
  const verb = isWish && first === 'have' ? 'get' : first;
  const whole = [allowsGerund ? baseFormOf(verb, known) : verb, ...rest].join(' ').replaceAll(' ,', ',');
  const plain = activeOf(whole.replace(POLITE_WISH, '').replaceAll(MANNER, ''), known);
  const wordings = [plain, ...(isWish || (allowsGerund && words.length === 1) ? [`i want ${plain}`] : [])];
  const requests = [...new Set([...wordings, ...wordings.flatMap((text) => rewritesOf(text, known))])].flatMap(
    (text) => [
      ...PATTERNS.filter(([pattern]) => pattern.test(text)).map(([pattern, request]) => text.replace(pattern, request)),
      text,
    ],
  );
  const names = words.filter(({ text }) => known.isName(text));
  const hasVerb = words.some(({ text }) => !/^(?:get|log|connect|sync|give)$/.test(text) && known.isVerbOfChange(text));
  const isComplaint = names.length === 1 && TROUBLE.test(whole) && !hasVerb && !/^(?:wh[aeio]\w*|do not)\b/.test(whole);
  const name = names[0]?.text ?? '';
  const isBareName = isQuestion && words.length === 1 && names.length === 1;
  // A running app or a node is neither a stored file nor something to search the catalogue for.
  const mistakesName = (request: string): boolean =>
    names.some(({ text }) => known.isRunning(text)) &&
    /^(?:find an app|restore the file (?:the |my )?[\w-]+$)/.test(request);
  return [
    ...requests,
    ...(isComplaint ? [known.isNode(name) ? `is ${name} dead` : `status of the service ${name}`] : []),
    ...(isBareName ? [`status of ${first}`] : []),
  ]
    .filter((request) => !mistakesName(request))
    .map((request) => (isQuestion && !POLITE_WISH.test(whole) ? `${request}?` : request));
}

/**
 * Rewrites a passive request in the active voice: "get the wiki updated" and "the wiki needs updating" become "update
 * the wiki".
 */
function activeOf(text: string, known: Known): string {
  const { object, verb = '', rest = '' } = PASSIVES.map((pattern) => pattern.exec(text)?.groups).find(Boolean) ?? {};
  const base = baseFormOf(verb, known);
  return object === undefined || base === verb ? text : `${base} ${object}${rest}`;
}

export function baseFormOf(inflected: string, known: Known): string {
  const stem = inflected.replace(/(?:ing|ed)$/, '');
  return (
    [stem, `${stem}e`, stem.slice(0, -1)].find(
      (verb) => known.isVerbOfChange(verb) || /^(?:give|get|do|back|roll)$/.test(verb),
    ) ?? inflected
  );
}
