import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { MailSettings } from '../../../../vip/config/model.ts';
import { SmtpMailer, type SmtpSettings } from '../../../../vip/io/smtp-mailer.ts';
import { type Mail, MailQueue } from '../../../../vip/notify/mail-queue.ts';
import { changeMail } from '../../../../vip/notify/unit-notices.ts';
import { SimClock } from '../../../sim/clock.ts';
import { EventQueue } from '../../../support/event-queue.ts';
import { MailServer, type MailServerOptions } from '../../../support/mail-server.ts';
import { moduleUrl } from '../../../support/repository.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const CHANGE = { state: 'master', epoch: 4, previous: 'ka2', why: 'ka2 has failed' } as const;
const FACTS = { routerId: 'ka1', wallMs: Date.UTC(2026, 11, 23, 13, 17, 36), lines: ['.10.0.0.1'] };
const MAIL = changeMail({ kind: 'INSTANCE', name: 'VI_1' }, CHANGE, FACTS);

function settings(port: number, change: Partial<MailSettings> = {}): SmtpSettings {
  return {
    mail: {
      to: ['a@example.org', 'b@example.org'],
      from: 'Keepalived <ka@example.org>',
      host: '127.0.0.1',
      port,
      connectTimeoutMs: 5000,
      heloName: 'ka1',
      ...change,
    },
    okapi: { smtpUser: null, smtpPasswordFile: null, smtpTls: 'off' },
  };
}

async function withServer<T>(
  options: MailServerOptions,
  use: (server: MailServer) => Promise<T>,
): Promise<T> {
  const server = await MailServer.start(options);
  try {
    return await use(server);
  } finally {
    await server.stop();
  }
}

test('mails have the subjects of keepalived', () => {
  const subject = (kind: 'INSTANCE' | 'GROUP', state: 'fault' | 'stopped'): string =>
    changeMail({ kind, name: 'X' }, { ...CHANGE, state }, FACTS).subject;
  assert.equal(MAIL.subject, '[ka1] VRRP Instance VI_1 - Entering MASTER state');
  assert.equal(subject('GROUP', 'fault'), '[ka1] VRRP Group X - Entering FAULT state');
  assert.equal(subject('INSTANCE', 'stopped'), '[ka1] VRRP Instance X - Stopping');
});

test('text from the ensemble adds no header, recipient or command', async () => {
  const text = 'x\r\nBcc: c@example.org\r\n.\r\nRCPT TO:<c@example.org>\n.\nRSET';
  await withServer({}, async (server) => {
    const mail = { ...MAIL, subject: `Büro ${text}`, lines: [text] };
    await new SmtpMailer(settings(server.port)).send(mail);
    const [header = ''] = server.received[5]!.split('\r\n\r\n');
    assert.match(header, /^Subject: =\?UTF-8\?/m);
    assert.doesNotMatch(header, /^(?:Bcc|RCPT)/m);
    assert.match(server.received[5]!, /RSET$/);
    assert.equal(server.received.filter((line) => /^(?:RCPT|RSET)/.test(line)).length, 2);
  });
});

test('a stop closes the connection to a silent server after 2 s', async () => {
  const asked = new EventQueue<string>();
  // A reply that is continued, and never ends.
  const reply = (line: string): string => {
    asked.push(line);
    return '250-wait';
  };
  await withServer({ reply }, async (server) => {
    const clock = new SimClock();
    const mailer = new SmtpMailer(settings(server.port, { connectTimeoutMs: 3_600_000 }));
    const failures: string[] = [];
    const queue = new MailQueue({ clock, mailer }, (_, reason) => failures.push(reason));
    queue.push(MAIL);
    queue.push(MAIL);
    await asked.next();
    const closed = new Promise<void>((resolve) => queue.close(resolve));
    clock.pass(2000);
    clock.fireTimers();
    await closed;
    assert.match(failures.join('\n'), /^.*no reply within 2 s of the stop$/);
  });
});

test('a mail reaches the server, with every recipient', async () => {
  await withServer({}, async (server) => {
    await new SmtpMailer(settings(server.port)).send(MAIL);
    const [mail = ''] = server.received.splice(5, 1);
    assert.deepEqual(server.received, [
      'EHLO ka1',
      'MAIL FROM:<ka@example.org>',
      'RCPT TO:<a@example.org>',
      'RCPT TO:<b@example.org>',
      'DATA',
    ]);
    assert.match(mail, /^Date: Wed, 23 Dec 2026 13:17:36 \+0000\r$/m);
    assert.match(mail, /^From: Keepalived <ka@/m);
    assert.match(
      mail,
      /\r\n\r\nReason: ka2 has failed\r\nPrevious holder: ka2\r\nEpoch: 4\r\n\.\./,
    );
  });
});

test('a sender and a recipient need no domain', async () => {
  await withServer({}, async (server) => {
    const local = { from: 'keepalived', to: ['root', 'admin@localhost', '<a@[10.0.0.1]>'] };
    await new SmtpMailer(settings(server.port, local)).send(MAIL);
    assert.deepEqual(server.received.slice(1, 5), [
      'MAIL FROM:<keepalived>',
      'RCPT TO:<root>',
      'RCPT TO:<admin@localhost>',
      'RCPT TO:<a@[10.0.0.1]>',
    ]);
  });
});

test('a mail goes to the other recipients when one is refused', async () => {
  const reply = (line: string): string | undefined =>
    line.startsWith('RCPT TO:<a@') ? '550 unknown' : undefined;
  await withServer({ reply }, async (server) => {
    await new SmtpMailer(settings(server.port)).send(MAIL);
    assert.match(server.received.at(-1)!, /^Subject: \[ka1\] VRRP/m);
  });
});

test('a refused mail fails for good, a full mailbox only for now', async () => {
  for (const [code, isFinal] of [
    ['554', true],
    ['452', false],
  ] as const) {
    const reply = (line: string): string | undefined =>
      line.startsWith('RCPT') ? `${code} no` : undefined;
    await withServer({ reply }, async (server) => {
      await assert.rejects(new SmtpMailer(settings(server.port)).send(MAIL), {
        message: new RegExp(`^mail server 127.0.0.1 port \\d+: .*${code} no$`),
        isFinal,
      });
    });
  }
});

test('mails are sent again, in order, after the server was away', async () => {
  const clock = new SimClock();
  const sent = new EventQueue<string>();
  const failed = new EventQueue<string>();
  let isAway = true;
  const send = async ({ subject }: Mail): Promise<void> => {
    if (isAway) throw new Error('connection refused');
    sent.push(subject);
  };
  const queue = new MailQueue({ clock, mailer: { send } }, (_, reason) => failed.push(reason));
  for (const subject of ['first', 'second']) queue.push({ ...MAIL, subject });
  assert.equal(await failed.next(), 'connection refused');
  await new Promise(setImmediate);
  isAway = false;
  clock.pass(1000);
  clock.fireTimers();
  assert.deepEqual(await sent.take(2), ['first', 'second']);
  assert.deepEqual(failed.pending, []);
});

test('a login is not sent to a server whose certificate is not trusted', async (context) => {
  const dir = await makeTempDir('smtp');
  const [key, cert, password] = ['key', 'cert', 'password'].map((name) => `${dir.path}/${name}`);
  try {
    const line = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=mock -keyout key -out cert';
    const made = spawnSync('openssl', line.split(' '), { cwd: dir.path });
    if (made.error !== undefined) {
      context.skip('openssl is not installed');
      return;
    }
    await writeFile(password!, 'secret\n');
    const tls = { key: await readFile(key!, 'utf8'), cert: await readFile(cert!, 'utf8') };
    await withServer({ tls }, async (server) => {
      const { mail } = settings(server.port);
      const okapi = { smtpUser: 'ka', smtpPasswordFile: password!, smtpTls: 'starttls' } as const;
      await assert.rejects(new SmtpMailer({ mail, okapi }).send(MAIL), /certificate/);
      assert.deepEqual(server.received, ['EHLO ka1', 'STARTTLS']);
      await writeFile(password!, 'hüsh\n', 'latin1');
      const refusal = /password:1: the password is not valid UTF-8/;
      await assert.rejects(new SmtpMailer({ mail, okapi }).send(MAIL), refusal);
    });
  } finally {
    await dir.remove();
  }
});

test('STARTTLS compares the certificate with the address of the server', async (context) => {
  const dir = await makeTempDir('smtp');
  context.after(() => dir.remove());
  const servers: MailServer[] = [];
  context.after(() => Promise.all(servers.map((server) => server.stop())));
  let trusted = '';
  for (const name of ['IP:127.0.0.1', 'DNS:localhost']) {
    const line =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -keyout key -out cert ' +
      `-pkeyopt ec_param_enc:named_curve -subj /CN=${servers.length} -addext subjectAltName=${name}`;
    if (spawnSync('openssl', line.split(' '), { cwd: dir.path }).error !== undefined) {
      context.skip('openssl is not installed');
      return;
    }
    const cert = await readFile(`${dir.path}/cert`, 'utf8');
    trusted += cert;
    servers.push(
      await MailServer.start({ tls: { key: await readFile(`${dir.path}/key`, 'utf8'), cert } }),
    );
  }
  await writeFile(`${dir.path}/trusted`, trusted);
  await writeFile(`${dir.path}/password`, 'secret\r\n');
  const okapi = { smtpUser: 'ka', smtpPasswordFile: `${dir.path}/password`, smtpTls: 'starttls' };
  const all = servers.map(({ port }) => ({ ...settings(port), okapi }));
  // Node.js reads further authorities only at its start.
  const program = `
    import { SmtpMailer } from "${moduleUrl('vip/io/smtp-mailer')}";
    for (const it of ${JSON.stringify(all)}) {
      console.log(await new SmtpMailer(it).send(${JSON.stringify(MAIL)}).then(() => 'sent', String));
    }`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--input-type=module', '-e', program],
    {
      env: { ...process.env, NODE_EXTRA_CA_CERTS: `${dir.path}/trusted` },
    },
  );
  assert.match(stdout, /^sent\n.*IP: 127.0.0.1 is not in the cert's list/);
  assert(servers[0]!.received.includes(`AUTH PLAIN ${btoa('\0ka\0secret')}`));
  assert.deepEqual(servers[1]!.received, ['EHLO ka1', 'STARTTLS']);
});
