<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe"
                   package="io.cairn.engine.codec.admin"
                   id="202"
                   version="3"
                   semanticVersion="1.0"
                   description="What is asked of one member by who administers the cluster, and its answers"
                   byteOrder="littleEndian">
  <!-- Carried whole in an administrative request of the client protocol, which proves who asks and that the bytes are whole. What an operation or a
       code does not use is zero. -->
  <types>
    <composite name="messageHeader" description="Template and version of what follows">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="groupSizeEncoding">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="numInGroup" primitiveType="uint16" maxValue="32"/>
    </composite>
    <composite name="bytesEncoding">
      <type name="length" primitiveType="uint16" maxValue="32768"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
    <composite name="entriesEncoding">
      <type name="length" primitiveType="uint32" maxValue="1073741824"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
  </types>

  <sbe:message name="AdminRequest" id="1" description="engine.admin.AdminRequest">
    <field name="index" id="1" type="int64" description="Entry of a digest"/>
    <field name="member" id="2" type="int32" description="Whom leadership is handed to"/>
    <field name="operation" id="3" type="uint8"/>
    <field name="force" id="4" type="uint8" description="1: also what nobody answers for"/>
    <group name="edits" id="5" dimensionType="groupSizeEncoding">
      <field name="id" id="6" type="int32" description="Member"/>
      <field name="action" id="7" type="uint8" description="engine.cluster.membership.MemberChange"/>
      <data name="endpoint" id="8" type="bytesEncoding"/>
    </group>
  </sbe:message>

  <sbe:message name="AdminReply" id="2" description="engine.admin.AdminReply">
    <field name="incarnation" id="1" type="int64"/>
    <field name="term" id="2" type="int64"/>
    <field name="firstIndex" id="3" type="int64"/>
    <field name="lastIndex" id="4" type="int64"/>
    <field name="commitIndex" id="5" type="int64"/>
    <field name="appliedIndex" id="6" type="int64"/>
    <field name="snapshotIndex" id="7" type="int64"/>
    <field name="sessions" id="8" type="int64"/>
    <field name="index" id="9" type="int64" description="Of a digest, or of the entry that marks one"/>
    <field name="digest" id="10" type="int64"/>
    <field name="member" id="11" type="int32" description="Who answers"/>
    <field name="leader" id="12" type="int32" description="As far as it knows; -1: none"/>
    <field name="faultyRanges" id="13" type="int32"/>
    <field name="code" id="14" type="uint8"/>
    <field name="role" id="15" type="uint8" description="Ordinal of engine.raft.Role"/>
    <field name="snapshotsSent" id="18" type="int64" description="These six: engine.pipeline.report.TransferCounts"/>
    <field name="snapshotBytesSent" id="19" type="int64"/>
    <field name="incrementsSent" id="20" type="int64"/>
    <field name="incrementBytesSent" id="21" type="int64"/>
    <field name="snapshotsInstalled" id="22" type="int64"/>
    <field name="incrementsInstalled" id="23" type="int64"/>
    <data name="configuration" id="16" type="bytesEncoding"/>
    <data name="text" id="17" type="bytesEncoding"/>
  </sbe:message>

  <sbe:message name="ChangesRequest" id="3" description="engine.rpc.protocol.ChangesRequest">
    <field name="fromIndex" id="1" type="int64" description="First entry wanted"/>
    <field name="waitMs" id="2" type="int32" description="How long the answer may take where there is nothing yet"/>
    <field name="tableId" id="3" type="int32" description="Commands that concern this table; -1: any command"/>
    <field name="flags" id="5" type="uint8" sinceVersion="3"
           description="1: the client decodes feature level 1; 2: it wants details; 4: it knows LAGGING; bits 3 to 7: log2 of the reply length"/>
    <data name="prefix" id="4" type="bytesEncoding" description="Of the keys"/>
  </sbe:message>

  <sbe:message name="ChangesReply" id="4" description="engine.rpc.protocol.ChangesReply">
    <field name="nextIndex" id="1" type="int64" description="To go on with"/>
    <field name="code" id="2" type="uint8"/>
    <field name="hasDetails" id="5" type="uint8" sinceVersion="3"
           description="1: an entry with term 0 holds the ChangeDetails of its index, and precedes the command if there is one"/>
    <data name="text" id="3" type="bytesEncoding"/>
    <data name="entries" id="4" type="entriesEncoding"
          description="Each: i64 index, i64 term, i64 timestampMs, i64 sessionId, i64 serial, i32 length, command, zeros to the next multiple of 8"/>
  </sbe:message>

  <sbe:message name="VersionRequest" id="5" description="engine.rpc.protocol.VersionRequest">
    <field name="versionId" id="1" type="int64" description="0: a new one"/>
    <field name="leastIndex" id="2" type="int64" description="What a new one must include"/>
    <field name="flags" id="3" type="uint8" description="Bit 0: release it; bit 1: get a read index first; bit 2: keep it only if rows remain"/>
    <field name="kind" id="5" type="uint8" description="Of a new one: 0 the state, 1 the snapshots"/>
    <data name="query" id="4" type="bytesEncoding" description="Of the state machine, or of SnapshotFiles; empty to keep the version"/>
  </sbe:message>

  <sbe:message name="VersionReply" id="6" description="engine.rpc.protocol.VersionReply">
    <field name="versionId" id="1" type="int64"/>
    <field name="index" id="2" type="int64" description="Last entry that the version includes"/>
    <field name="status" id="3" type="int32" description="Of the query"/>
    <field name="code" id="4" type="uint8"/>
    <data name="text" id="5" type="bytesEncoding"/>
    <data name="body" id="6" type="entriesEncoding" description="Answer of the state machine"/>
  </sbe:message>
</sbe:messageSchema>
