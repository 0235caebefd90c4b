import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect, type Socket } from 'node:net';
import { decodeText, NOT_UTF8, undecodableLine } from '../../lib/decode-text.ts';
import { SINGLE_HANDSHAKE } from '../../security/tls/single-handshake.ts';
import type { MailSettings, OkapiSettings } from '../config/model.ts';
import { type Mail, MailError, type Mailer } from '../notify/mail-queue.ts';

export type SmtpSettings = {
  readonly mail: MailSettings;
  readonly okapi: Pick<OkapiSettings, 'smtpUser' | 'smtpPasswordFile' | 'smtpTls'>;
};

/** Sends mails with nodemailer, through the server that a configuration names. */
export class SmtpMailer implements Mailer {
  readonly #settings: SmtpSettings;

  constructor(settings: SmtpSettings) {
    this.#settings = settings;
  }

  async send({ subject, lines, wallMs }: Mail, signal?: AbortSignal): Promise<void> {
    const { mail, okapi } = this.#settings;
    const { createTransport } = await import('nodemailer');
    // Read each time, so that a corrected password counts at once.
    const auth = await readLogin(okapi);
    signal?.throwIfAborted();
    // nodemailer cannot cancel a mail in flight, so the connection is opened here.
    const connection = connect({ host: mail.host, port: mail.port });
    const abort = (): void => void connection.destroy(signal?.reason);
    signal?.addEventListener('abort', abort);
    try {
      await whenConnected(connection, mail.connectTimeoutMs);
      await createTransport({
        connection,
        // The certificate must be valid for this name or address.
        host: mail.host,
        port: mail.port,
        name: mail.heloName,
        secure: okapi.smtpTls === 'implicit',
        requireTLS: okapi.smtpTls === 'starttls',
        ignoreTLS: okapi.smtpTls === 'off',
        tls: { secureOptions: SINGLE_HANDSHAKE },
        ...(auth === null ? {} : { auth, forceAuth: true }),
        connectionTimeout: mail.connectTimeoutMs,
        greetingTimeout: mail.connectTimeoutMs,
        socketTimeout: mail.connectTimeoutMs,
        disableFileAccess: true,
        disableUrlAccess: true,
      }).sendMail({
        from: toMailbox(mail.from),
        to: mail.to.map(toMailbox),
        date: new Date(wallMs),
        subject,
        text: lines.join('\r\n'),
        xMailer: 'Okapi',
      });
    } catch (error) {
      throw toMailError(error as SmtpFailure, mail);
    } finally {
      signal?.removeEventListener('abort', abort);
      connection.destroy();
    }
  }
}

/** Splits `Name <address>`. nodemailer would take a local recipient such as `root` for a name. */
function toMailbox(text: string): { readonly name: string; readonly address: string } {
  const [, name = '', address = text] = /^(.*?)\s*<([^>]*)>/.exec(text) ?? [];
  return { name: name.replace(/^"(.*)"$/, '$1'), address };
}

/** An error of nodemailer or of the connection. */
type SmtpFailure = Error & { readonly code?: string; readonly responseCode?: number };

function toMailError(error: SmtpFailure, { host, port }: MailSettings): MailError {
  // A refused greeting or login concerns the settings, which a reload can correct.
  const isAboutMail = error.code === 'EENVELOPE' || error.code === 'EMESSAGE';
  const isFinal = isAboutMail && (error.responseCode ?? 500) >= 500;
  const reason = error.message.replace(/\s+/g, ' ');
  return new MailError(`mail server ${host} port ${port}: ${reason}`, { isFinal, cause: error });
}

async function whenConnected(socket: Socket, timeoutMs: number): Promise<void> {
  const timer = setTimeout(
    () => socket.destroy(new Error(`no connection in ${timeoutMs / 1000} s`)),
    timeoutMs,
  );
  // Until nodemailer listens, an error only closes the socket.
  socket.on('error', () => {});
  await once(socket, 'connect').finally(() => clearTimeout(timer));
}

async function readLogin({
  smtpUser: user,
  smtpPasswordFile: file,
}: SmtpSettings['okapi']): Promise<{ readonly user: string; readonly pass: string } | null> {
  if (user === null) return null;
  const password = file === null ? '' : decodeText(await readFile(file));
  const line = undecodableLine(password);
  if (line !== null) throw new Error(`${file}:${line}: the password ${NOT_UTF8}`);
  return { user, pass: password.replace(/\r?\n$/g, '') };
}
