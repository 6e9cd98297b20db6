<?xml version="1.0" encoding="UTF-8" standalone="yes"?>
<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe"
                   package="io.cairn.engine.codec.client"
                   id="201"
                   version="1"
                   semanticVersion="1.0"
                   description="What clients and members say to each other"
                   byteOrder="littleEndian">
  <!-- One message carries every type: what a type does not use is zero. The types and their bodies are those of engine.rpc.protocol.ClientMessage. The
       checksum covers header, block, length and body, but itself. A reader accepts a later version with a longer block and refuses another schema.
       Every length is checked against the bytes at hand before it is used. -->
  <types>
    <composite name="messageHeader" description="Template and version of what follows">
      <type name="blockLength" primitiveType="uint16"/>
      <type name="templateId" primitiveType="uint16"/>
      <type name="schemaId" primitiveType="uint16"/>
      <type name="version" primitiveType="uint16"/>
    </composite>
    <composite name="bodyEncoding">
      <type name="length" primitiveType="uint32" maxValue="1073741824"/>
      <type name="varData" primitiveType="uint8" length="0"/>
    </composite>
  </types>

  <sbe:message name="ClientMessage" id="1" description="One message between a client and a member">
    <field name="clusterId" id="1" type="int64" description="Identity of the cluster; 0 from a client that takes any"/>
    <field name="connectionId" id="2" type="int64" description="Drawn by the client for each connection, returned by the member"/>
    <field name="context" id="3" type="int64" description="Whom an administrative request is for; the same in its answer"/>
    <field name="leaderId" id="4" type="int32" description="Leader as far as the member knows; -1: none"/>
    <field name="memberId" id="5" type="int32" description="Who answers"/>
    <field name="responseStream" id="6" type="int32" description="Stream that the client listens on"/>
    <field name="responsePort" id="7" type="int32" description="Port that it listens on, at the address it sends from; 0: shared memory"/>
    <field name="status" id="8" type="int32" description="Why a connection is refused or closed"/>
    <field name="inFlightMax" id="9" type="int32" description="Requests that the client may leave unanswered"/>
    <field name="requestBytesMax" id="10" type="int32" description="Longest payload of a request"/>
    <field name="messageType" id="11" type="uint8" description="A type of engine.rpc.protocol.ClientMessage"/>
    <field name="flags" id="12" type="uint8" description="Bit 0: of this one member, whether it leads or not; bit 1: reads only; bit 2: reads what is applied; bit 3: takes parts"/>
    <field name="protocolVersion" id="13" type="uint8" description="In CONNECT and CONNECTED: engine.net.ProtocolVersion; 0: not stated"/>
    <field name="unused" id="16" type="uint8"/>
    <field name="checksum" id="14" type="uint32" description="CRC32C of header, block (but this field), length and body"/>
    <data name="body" id="15" type="bodyEncoding"/>
  </sbe:message>
</sbe:messageSchema>
