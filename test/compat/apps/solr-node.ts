/** A node of SolrCloud. Its default configset has documents with an id and nothing else. */
import { freePort } from '../../support/free-port.ts';
import { AppProcess, javaCommand, post } from './app-process.ts';

export type SolrNode = AppProcess & {
  /** Its name in the state of the cluster. */
  readonly nodeName: string;
  /** Sends a request to a path below `/solr/`, and resolves with the body of the reply. */
  request(target: string, body?: string): Promise<string>;
};

/** Starts a node. The test file must have called `enterLoopbackOnly`. */
export async function startSolr(connectString: string, name: string): Promise<SolrNode> {
  const port = await freePort();
  const started = await new AppProcess(`solr-${name}`, (servers) => ({
    command: javaCommand('solr', [
      ...[`-DzkHost=${servers}/solr`, '-DcreateZkChroot=true', '-DwaitForZk=120'],
      ...[
        '-Dsolr.default.confdir=conf',
        '-Dsolr.log.dir=.',
        '-Dlog4j2.level=WARN',
        'SolrNode',
        String(port),
      ],
    ]),
    files: {
      'solr.xml': solrXml(port),
      'conf/solrconfig.xml': SOLR_CONFIG,
      'conf/schema.xml': SCHEMA,
    },
    ready: /^ready$/m,
  })).start(connectString);
  return Object.assign(started, {
    nodeName: `127.0.0.1:${port}_solr`,
    request: (target: string, body?: string) => post(port, `/solr/${target}`, body),
  });
}

function solrXml(port: number): string {
  return `<solr>
  <solrcloud>
    <str name="host">127.0.0.1</str>
    <int name="hostPort">${port}</int>
    <str name="hostContext">solr</str>
    <int name="zkClientTimeout">30000</int>
  </solrcloud>
  <metrics enabled="false"/>
</solr>
`;
}

const SOLR_CONFIG = `<config>
  <luceneMatchVersion>9.12</luceneMatchVersion>
  <schemaFactory class="ClassicIndexSchemaFactory"/>
  <updateHandler class="solr.DirectUpdateHandler2"><updateLog/></updateHandler>
  <requestHandler name="/select" class="solr.SearchHandler"/>
</config>
`;

const SCHEMA = `<schema name="records" version="1.7">
  <fieldType name="string" class="solr.StrField"/>
  <fieldType name="long" class="solr.LongPointField"/>
  <field name="id" type="string" required="true"/>
  <field name="_version_" type="long" indexed="false" stored="false"/>
  <uniqueKey>id</uniqueKey>
</schema>
`;
