<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe"
                   package="io.cairn.fsm.codec"
                   id="100"
                   version="1"
                   semanticVersion="1.5"
                   description="Commands and queries of the key-value state machine"
                   byteOrder="littleEndian">
  <!-- Commands have template ids 1 to 31 and are logged; queries have 32 and above and are not. A reader accepts a later version of a message (its
       block may be longer: what is unknown is skipped) and refuses a later schema only where a template id is unknown to it. Every length is
       checked against the bytes at hand before it is used. Limits, replies and status codes: docs/formats/commands.md. -->
  <types>
    <composite name="messageHeader" description="Template and version of what follows">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="groupSizeEncoding" description="Entries of a repeating group">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="numInGroup" primitiveType="uint16"/>
    </composite>
    <composite name="varDataEncoding">
      <type name="length" primitiveType="uint32" maxValue="1073741824"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
    <enum name="ConditionType" encodingType="uint8" description="What a batch demands of a key">
      <validValue name="ABSENT" description="The key is not there">0</validValue>
      <validValue name="PRESENT" description="The key is there, whatever its value">1</validValue>
      <validValue name="EQUAL" description="The key has this value">2</validValue>
      <validValue name="NOT_EQUAL" description="The key is absent or has another value">3</validValue>
      <validValue name="COUNT" description="A range holds so many keys. key: its start; expected: i64 count, then its end">4</validValue>
      <validValue name="EQUAL_WITH_EXPIRY" description="The key has this value and expiry. expected: i64 expiryMs, then the value">5</validValue>
      <validValue name="LEASE" description="The lease is alive. No key; expected: i64 leaseId">6</validValue>
      <validValue name="DIGEST" description="The key has a value with this digest. expected: see DigestOperand">7</validValue>
      <validValue name="DIGEST_WITH_EXPIRY" description="The key has a value with this digest, and this expiry">8</validValue>
      <validValue name="RANGE" description="The keys and values of a range have this digest. key: its start">9</validValue>
      <validValue name="RANGE_WITH_EXPIRIES" description="The keys, values and expiries of a range have this digest">10</validValue>
    </enum>
    <enum name="OperationType" encodingType="uint8" description="What a batch does to a key">
      <validValue name="PUT">0</validValue>
      <validValue name="DELETE">1</validValue>
      <validValue name="INCREMENT" description="ttlMs holds the delta">2</validValue>
      <validValue name="DELETE_RANGE" description="key: start of the range; value: its end">3</validValue>
      <validValue name="PUT_UNTIL" description="ttlMs holds the log time at which the key expires">4</validValue>
    </enum>
    <enum name="ScanDirection" encodingType="uint8">
      <validValue name="FORWARD">0</validValue>
      <validValue name="REVERSE">1</validValue>
    </enum>
  </types>

  <sbe:message name="Put" id="1" description="Set a key to a value">
    <field name="tableId" id="1" type="int32" description="0 is the default table"/>
    <field name="ttlMs" id="2" type="int64" description="Milliseconds of log time until the key expires; 0: never"/>
    <data name="key" id="3" type="varDataEncoding"/>
    <data name="value" id="4" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="Delete" id="2" description="Remove a key">
    <field name="tableId" id="1" type="int32"/>
    <data name="key" id="2" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="DeleteRange" id="3" description="Remove the keys from the first, inclusive, to the second, exclusive; empty: unbounded on that side">
    <field name="tableId" id="1" type="int32"/>
    <field name="keysMax" id="2" type="int32" description="Most keys to remove, in ascending order; 0: all"/>
    <data name="fromKey" id="3" type="varDataEncoding"/>
    <data name="toKey" id="4" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="CompareAndSet" id="4" description="Set a key that is there to a value if its value is the expected one">
    <field name="tableId" id="1" type="int32"/>
    <field name="ttlMs" id="2" type="int64"/>
    <data name="key" id="3" type="varDataEncoding"/>
    <data name="expected" id="4" type="varDataEncoding"/>
    <data name="value" id="5" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="PutIfAbsent" id="5" description="Set a key to a value unless it is there">
    <field name="tableId" id="1" type="int32"/>
    <field name="ttlMs" id="2" type="int64"/>
    <data name="key" id="3" type="varDataEncoding"/>
    <data name="value" id="4" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="Increment" id="6" description="Add to a decimal 64-bit integer; an absent key counts as 0; the expiry of the key stays">
    <field name="tableId" id="1" type="int32"/>
    <field name="delta" id="2" type="int64"/>
    <data name="key" id="3" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="Batch" id="7" description="All operations in order if all conditions hold, else none">
    <group name="conditions" id="1" dimensionType="groupSizeEncoding">
      <field name="tableId" id="2" type="int32"/>
      <field name="kind" id="3" type="ConditionType"/>
      <data name="key" id="4" type="varDataEncoding"/>
      <data name="expected" id="5" type="varDataEncoding" description="Empty unless the type compares"/>
    </group>
    <group name="operations" id="6" dimensionType="groupSizeEncoding">
      <field name="tableId" id="7" type="int32"/>
      <field name="kind" id="8" type="OperationType"/>
      <field name="ttlMs" id="9" type="int64"/>
      <data name="key" id="10" type="varDataEncoding"/>
      <data name="value" id="11" type="varDataEncoding" description="Empty for a delete"/>
    </group>
  </sbe:message>
  <sbe:message name="CreateTable" id="8" description="Create a named table, or learn its id">
    <data name="name" id="1" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="DropTable" id="9" description="Remove a named table and all its keys">
    <data name="name" id="1" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="GrantLease" id="10" description="Create a lease">
    <field name="leaseId" id="1" type="int64"/>
    <field name="ttlMs" id="2" type="int64"/>
  </sbe:message>
  <sbe:message name="RenewLease" id="11" description="Give a live lease its full time to live again">
    <field name="leaseId" id="1" type="int64"/>
  </sbe:message>
  <sbe:message name="RevokeLease" id="12" description="End a lease and remove its keys">
    <field name="leaseId" id="1" type="int64"/>
  </sbe:message>
  <sbe:message name="ListLeases" id="40" description="Leases in the order of their ids, from the given id on">
    <field name="leaseId" id="1" type="int64"/>
    <field name="rowsMax" id="2" type="int32" description="Most rows; 0: one page"/>
  </sbe:message>
  <sbe:message name="LeaseKeys" id="41" description="One page of the keys of a lease">
    <field name="leaseId" id="1" type="int64"/>
    <field name="position" id="2" type="int64" description="0, or what the reply to the page before gave"/>
  </sbe:message>

  <sbe:message name="Get" id="32" description="The value of a key">
    <field name="tableId" id="1" type="int32"/>
    <data name="key" id="2" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="Scan" id="33" description="Keys and values in order: those that all four bounds admit; an empty bound admits all">
    <field name="tableId" id="1" type="int32"/>
    <field name="direction" id="2" type="ScanDirection"/>
    <field name="rowsMax" id="3" type="int32" description="Most rows; 0: as many as the bytes allow"/>
    <field name="bytesMax" id="4" type="int32" description="Most bytes of rows; 0: as many as the reply holds"/>
    <data name="prefix" id="5" type="varDataEncoding"/>
    <data name="fromKey" id="6" type="varDataEncoding" description="Smallest key, inclusive"/>
    <data name="toKey" id="7" type="varDataEncoding" description="Largest key, exclusive"/>
    <data name="startAfter" id="8" type="varDataEncoding" description="Last key of the page before, in the direction of the scan"/>
  </sbe:message>
  <sbe:message name="TableByName" id="34" description="The id of a named table">
    <data name="name" id="1" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="ListTables" id="35" description="Names and ids of the user tables">
    <field name="rowsMax" id="1" type="int32" description="Most rows; 0: all"/>
  </sbe:message>
  <sbe:message name="GetMany" id="36" description="The keys that are there among many of one table, and their values, in the order of the query">
    <field name="tableId" id="1" type="int32"/>
    <field name="bytesMax" id="2" type="int32" description="Most bytes of rows; 0: as many as the reply holds"/>
    <group name="keys" id="3" dimensionType="groupSizeEncoding">
      <data name="key" id="4" type="varDataEncoding"/>
    </group>
  </sbe:message>

  <sbe:message name="Count" id="37" description="Number of keys of a table that have not expired">
    <field name="tableId" id="1" type="int32"/>
  </sbe:message>
  <sbe:message name="CountRange" id="42" description="Number of keys of a range that have not expired; an empty bound admits all">
    <field name="tableId" id="1" type="int32"/>
    <field name="workMax" id="2" type="int64" description="Most keys to check for expiry, and most pages to read for want of entry counts"/>
    <data name="fromKey" id="3" type="varDataEncoding"/>
    <data name="toKey" id="4" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="EstimateSize" id="38" description="Rows and bytes of a range, from a sample of its pages; an empty bound admits all">
    <field name="tableId" id="1" type="int32"/>
    <data name="fromKey" id="2" type="varDataEncoding"/>
    <data name="toKey" id="3" type="varDataEncoding"/>
  </sbe:message>
  <sbe:message name="ScanKeys" id="39" description="A Scan whose rows have empty values; the fields are those of Scan">
    <field name="tableId" id="1" type="int32"/>
    <field name="direction" id="2" type="ScanDirection"/>
    <field name="rowsMax" id="3" type="int32"/>
    <field name="bytesMax" id="4" type="int32"/>
    <data name="prefix" id="5" type="varDataEncoding"/>
    <data name="fromKey" id="6" type="varDataEncoding"/>
    <data name="toKey" id="7" type="varDataEncoding"/>
    <data name="startAfter" id="8" type="varDataEncoding"/>
  </sbe:message>
</sbe:messageSchema>
