<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe"
                   package="io.cairn.engine.codec.transfer"
                   id="201"
                   version="1"
                   semanticVersion="1.0"
                   description="Snapshots from member to member"
                   byteOrder="littleEndian">
  <!-- One message carries every type of the transfer: its fields are those of engine.cluster.transfer.TransferMessage, and what a type does not use is zero. What
       is sent of a snapshot is one stream of bytes, the manifest and behind it the files in the order of the manifest; a position is one in that stream.
       The checksum of a message covers everything before the data but itself, dataCrc the data. A reader accepts a later version with a longer block and
       refuses another schema. An OFFER with reason 7 is of an increment: its manifest is the header described at engine.cluster.transfer.IncrementHeader, and behind it
       lie the records described at engine.cluster.transfer.IncrementRecord. Every length is checked against the bytes at hand before it is used. -->
  <types>
    <composite name="messageHeader" description="Template and version of what follows">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="dataEncoding">
      <type name="length" primitiveType="uint32" maxValue="1073741824"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
  </types>

  <sbe:message name="TransferMessage" id="1" description="One message of a transfer, with the bytes it brings">
    <field name="clusterId" id="1" type="int64" description="Identity of the cluster; others are dropped"/>
    <field name="term" id="2" type="int64" description="Term of the sender"/>
    <field name="transferId" id="3" type="int64" description="Of the one who sends the snapshot; 0: of none"/>
    <field name="index" id="4" type="int64" description="Last entry that the whole transfer leads to; in a request: lowest one that is of use; in a BASE: last one of the state that is there"/>
    <field name="position" id="5" type="int64" description="In the stream of the snapshot under way: of the data, or up to which all was received"/>
    <field name="bound" id="6" type="int64" description="OFFER: length of the stream. ACK: highest position that may be sent"/>
    <field name="manifestLength" id="7" type="int32"/>
    <field name="manifestCrc" id="8" type="uint32" description="CRC32C of the manifest"/>
    <field name="dataCrc" id="9" type="uint32" description="CRC32C of the data"/>
    <field name="item" id="10" type="uint16" description="Which snapshot of the chain, from 0"/>
    <field name="itemCount" id="11" type="uint16" description="Snapshots of the chain"/>
    <field name="messageType" id="12" type="uint8" description="A type of engine.cluster.transfer.TransferMessage"/>
    <field name="from" id="13" type="uint8" description="Member id"/>
    <field name="to" id="14" type="uint8" description="Member id"/>
    <field name="reason" id="15" type="uint8" description="ABORT: why. ACK: 1 where something was lost before the data that came. OFFER: 7 where it is of an increment. BASE: 2 to be asked again"/>
    <field name="checksum" id="16" type="uint32" description="CRC32C of header, block (this field as zero) and length of the data"/>
    <data name="data" id="17" type="dataEncoding"/>
  </sbe:message>
</sbe:messageSchema>
