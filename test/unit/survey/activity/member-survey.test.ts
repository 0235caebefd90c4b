import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberSurvey } from '../../../../survey/activity/member-survey.ts';
import { addressesOf, linesOf, ModelNetwork } from '../../cli/connect/members/model-network.ts';

const surveyOf = (servers: ModelNetwork) =>
  new MemberSurvey({ servers, askReport: async () => '' });

test('a server that forbids conf is identified by one session for all rounds', async () => {
  const network = new ModelNetwork();
  network.add('apache, srvr', linesOf(1, 2, 3));
  const askSession = network.askSession.bind(network);
  const opened: string[] = [];
  network.askSession = (address) => {
    opened.push(address.host);
    return askSession(address);
  };
  const survey = surveyOf(network);
  for (let round = 0; round < 2; round++) {
    const { serving } = await survey.findMembers({ named: addressesOf('zk1') });
    assert.deepEqual(
      serving.map(({ id }) => id),
      [1, 2, 3],
    );
  }
  assert.deepEqual(opened, ['zk1', 'zk2', 'zk3']);
});

test('each named server that does not serve is absent once', async () => {
  const network = new ModelNetwork();
  network.add('apache', linesOf(1, 2, 3)).server(3).state = 'looking';
  const { absent } = await surveyOf(network).findMembers({ named: addressesOf('zk1,zk3,zk9') });
  assert.deepEqual(
    absent.map(({ name, id }) => [name, id]),
    [
      ['zk3:2181', 3],
      ['zk9:2181', null],
    ],
  );
});
