<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe"
                   package="io.cairn.engine.codec"
                   id="200"
                   version="1"
                   semanticVersion="1.0"
                   description="What members say to each other"
                   byteOrder="littleEndian">
  <!-- One message carries every type of the protocol core: its fields are those of engine.raft.Message, and what a type does not use is zero. Records
       follow as they lie in the sender's segment, header and padding included: segmentId unmasks their chains, and each proves itself by its own
       checksums. The checksum of a message covers everything before the records but itself. A reader accepts a later version with a longer block and
       refuses another schema. Every length is checked against the bytes at hand before it is used. -->
  <types>
    <composite name="messageHeader" description="Template and version of what follows">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="textEncoding">
      <type name="length" primitiveType="uint16" maxValue="260"/>
      <type name="varData" primitiveType="uint8" length="0" characterEncoding="UTF-8"/>
    </composite>
    <composite name="recordsEncoding">
      <type name="length" primitiveType="uint32" maxValue="1073741824"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
  </types>

  <sbe:message name="RaftMessage" id="1" description="One message of the protocol core, with the records it brings">
    <field name="clusterId" id="1" type="int64" description="Identity of the cluster; others are dropped"/>
    <field name="fromIncarnation" id="2" type="int64" description="Identity of the sender's directory; 0: none"/>
    <field name="term" id="3" type="int64"/>
    <field name="logIndex" id="4" type="int64"/>
    <field name="logTerm" id="5" type="int64"/>
    <field name="commitIndex" id="6" type="int64"/>
    <field name="context" id="7" type="int64"/>
    <field name="segmentId" id="8" type="int64" description="Segment the records were read from; 0 without records"/>
    <field name="recordCount" id="9" type="int32"/>
    <field name="messageType" id="10" type="uint8" description="A type of engine.raft.Message"/>
    <field name="from" id="11" type="uint8" description="Member id"/>
    <field name="to" id="12" type="uint8" description="Member id"/>
    <field name="flags" id="13" type="uint8"
           description="Bit 0: engine.raft.Message.wireFlag; bit 1: needsAllVoters; bit 2: isVolumeFull; bit 3: isKeepAlive; bit 4: hasSubscribers;
                        bit 5: isRoomPending; bit 6: mayGainRoom"/>
    <field name="checksum" id="14" type="uint32" description="CRC32C of header, block (this field as zero) and length of the records"/>
    <data name="records" id="15" type="recordsEncoding"/>
  </sbe:message>

  <!-- Said to members of any cluster and of none, so it is never dropped for its cluster id. -->
  <sbe:message name="IntroductionMessage" id="2" description="What a member says of itself, engine.net.peer.Hello">
    <field name="clusterId" id="1" type="int64" description="Of the sender's cluster; 0: none yet"/>
    <field name="incarnation" id="2" type="int64" description="Identity of the sender's directory"/>
    <field name="listHash" id="3" type="int64" description="Equal wherever the list of members at the first start is"/>
    <field name="from" id="4" type="uint8" description="Member id"/>
    <field name="to" id="5" type="uint8" description="Member id"/>
    <field name="standing" id="6" type="uint8" description="1 blank, 2 founding, 3 member"/>
    <field name="featureLevel" id="7" type="uint8" description="Highest level that the sender understands"/>
    <field name="checksum" id="8" type="uint32" description="CRC32C of the whole message, this field as zero"/>
    <field name="unheard" id="10" type="uint8" description="1: the sender has not heard the receiver lately"/>
    <field name="listed" id="11" type="uint8" description="Bit 0: Hello.isSenderListed; bit 1: isReceiverListed"/>
    <field name="logTerm" id="12" type="int64" description="Term of the sender's last entry"/>
    <field name="configurationIndex" id="13" type="int64" description="Index of the sender's configuration; 0: none or unknown"/>
    <data name="endpoint" id="9" type="textEncoding"/>
  </sbe:message>
</sbe:messageSchema>
