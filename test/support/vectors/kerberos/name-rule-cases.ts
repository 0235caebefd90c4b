/**
 * Rules, a principal, and its short name with the default realm OKAPI.TEST; null if it has none.
 * `test/compat/security/kerberos-clients.test.ts` checks each row with Apache ZooKeeper's
 * KerberosName.
 */
export const NAME_RULE_CASES: readonly (readonly [string, string, string | null])[] = [
  ['DEFAULT', 'alice@OKAPI.TEST', 'alice'],
  ['DEFAULT', 'hbase/h1@OKAPI.TEST', 'hbase'],
  ['DEFAULT', 'alice@OTHER.TEST', null],
  ['DEFAULT', 'alice@okapi.test', null],
  ['RULE:[1:$1@$0](.*@OTHER.TEST)s/@.*// DEFAULT', 'carol@OTHER.TEST', 'carol'],
  ['RULE:[1:$1@$0](.*@OTHER.TEST)s/@.*//DEFAULT', 'alice@OKAPI.TEST', 'alice'],
  ['RULE:[1:$1@$0](.*@OTHER.TEST)s/@.*//', 'carol@OTHER.TEST.EVIL', null],
  ['RULE:[1:$1@$0](.*@\\QA.B\\E$)s/@\\QA.B\\E$//', 'carol@A.B', 'carol'],
  ['RULE:[1:$1@$0](.*@\\QA.B\\E$)s/@\\QA.B\\E$//', 'carol@AxB', null],
  ['RULE:[1:$1](\\Qa.\\E+)s/\\Q.//g', 'a..@X', 'a'],
  ['RULE:[2:$1@$0]([nd]n@.*)s/.*/hdfs/', 'nn/h1@X', 'hdfs'],
  ['RULE:[2:$1@$0]([nd]n@.*)s/.*/hdfs/g', 'nn/h1@X', 'hdfshdfs'],
  ['RULE:[2:$1@$0]([nd]n@.*)s/.*/hdfs/', 'nn@X', null],
  ['RULE:[2:$1;$2](^.*;admin$)s/;admin$//', 'joe/admin@X', 'joe'],
  ['RULE:[2:$2](root|admin)', 'joe/root@X', 'root'],
  ['RULE:[2:$2](root|admin)', 'joe/rooted@X', null],
  ['RULE:[1:$1@$0] DEFAULT', 'alice@OKAPI.TEST', null],
  ['RULE:[1:$1]s/^(\\w+)\\.(\\w+)$/$2_$1/', 'ann.lee@X', 'lee_ann'],
  ['RULE:[1:$1]s/(a)(x)?/$12$2\\$1/', 'ab@X', 'a2$1b'],
  ['RULE:[1:$1]s/(?:(a)|b)+/<$1>/', 'ab@X', '<a>'],
  ['RULE:[1:$1]s/(?i)^SVC[-_]|[X-Z]//g', 'sVc-lazy@X', 'la'],
  ['RULE:[1:$1]s/(?i)[^a]//g', 'aAbB@X', 'aA'],
  ['RULE:[1:$1]s/[^\\w-]/_/g', 'a b-é$@X', 'a_b-__'],
  ['RULE:[1:$1]s/[]a-]|\\x62|\\u0063/_/g', ']a-bcd@X', '_____d'],
  ['RULE:[1:$1](\\p{Upper}{2,3}\\d{2}\\S*)s/.+?\\d//', 'AB12x@X', '2x'],
  ['RULE:[1:$1]s/\\$$//', 'HOST1$@X', 'HOST1'],
  ['RULE:[1:$1]s/x*/-/g', 'axb@X', '-a--b-'],
  // The Kelvin sign and the long s, which Unicode folds to k and s.
  ['RULE:[1:$1]s/(?i)[ks]/_/g', 'kK\u212a\u017fS@X', '__\u212a\u017f_'],
  ['RULE:[1:$1]s/a{02}\\Z/_/', 'aabaa@X', 'aab_'],
  ['RULE:[1:$1]', '$0@X', '$0'],
];
